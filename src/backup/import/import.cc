#include "backup/import/import.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "backup/format/state_row.h"
#include "backup/format/version.h"
#include "backup/knobs.h"
#include "common/check.h"
#include "sm/layout.h"
#include "sm/row_codec.h"
#include "sm/seq_raise.h"

namespace metasrv::backup {
namespace {

constexpr std::string_view kStateTreePrefix = "state_machine/";
constexpr const char* kMixedForms = "the backup has records both as lines and as rows";

std::string Text(std::uint64_t value) { return std::to_string(value); }

// Versions too old to be imported, and the newest program that still could.
std::string InvalidVersion(std::string_view version) {
  std::string_view compatible = version == "V0" ? "V001" : "V002";
  return "invalid data version: " + LongVersion(version) + ", This program version is " + LongVersion(kDataVersion) +
         "; The latest compatible program version is: " + LongVersion(compatible);
}

// The key of a record or expiry row, for people.
std::string Describe(std::string_view row) {
  if (row[0] == sm::kRecordTable) return "key `" + std::string(sm::KeyOfRecordRow(row)) + "`";
  auto [time_ms, seq] = sm::TimeAndSeqOfExpireRow(row);
  return "expiry entry (" + Text(time_ms) + ", " + Text(seq) + ")";
}

// One name on all machines that make the same cluster of the same backup, and another one for every other cluster: a
// member that was forgotten keeps the log of the old one, whose entries may have the ids of new ones.
ClusterId NameOf(const NewCluster& cluster, const std::optional<LogId>& base, std::uint64_t state_hash,
                 std::uint64_t seq_bump) {
  std::string members = seq_bump == 0 ? "" : "+" + Text(seq_bump) + " ";
  if (cluster.nonce != 0) members += "#" + Text(cluster.nonce) + " ";
  for (const auto& [id, endpoint] : cluster.members) members += Text(id.value()) + "=" + ToString(endpoint) + " ";
  return ClusterId(sm::RowHash(members, (base ? ToString(*base) : "") + " " + Text(state_hash)) | 1);
}

}  // namespace

std::string WhatIsLost(const std::optional<LogId>& before, const std::optional<LogId>& applied) {
  if (!before || (applied && applied->index >= before->index)) return {};
  return "the log begins after index " + Text(before->index.value()) + ", but the state " +
         (applied ? "only has entries up to " + ToString(*applied) : "has no entries") +
         ": what is between them is lost";
}

std::string ToString(const ImportError& error) {
  if (error.line == 0) return error.reason;
  return error.reason + " (line " + Text(error.line) + ", column " + Text(error.column) + ")";
}

void Importer::LogEnds::Append(const LogId& id) {
  last = id;
  const bool same = !leaders.empty() && leaders.back().term == id.term && leaders.back().leader == id.leader;
  if (!same) leaders.push_back(id);
}

LogId Importer::LogEnds::After(LogIndex index) const {
  const LogIndex next = std::max(index.Next(), leaders.front().index);
  const auto behind = std::ranges::upper_bound(leaders, next, {}, &LogId::index);
  const LogId& leader = *std::prev(behind);
  return {leader.term, leader.leader, next};
}

std::optional<LogId> Importer::LogEnds::Before() const {
  if (purged || leaders.empty() || leaders.front().index == LogIndex(0)) return purged;
  return LogId{leaders.front().term, leaders.front().leader, leaders.front().index.Prev()};
}

std::expected<void, ImportError> Importer::Add(std::expected<Line, ParseError>&& line) {
  ++line_number_;
  if (!line.has_value()) {
    ParseError& error = line.error();
    return std::unexpected(ImportError{line_number_, error.column, std::move(error.reason), error.is_unknown});
  }
  if (observer_ != nullptr && line_number_ > 1) observer_->See(line_number_, line->record);
  const std::size_t column = line->entry_column;
  Status status = line_number_ == 1 ? TakeHeader(*line) : Route(std::move(*line));
  if (!status) return std::unexpected(ImportError{line_number_, column, std::move(status.error())});
  return {};
}

std::expected<void, ImportError> Importer::AddItem(Item&& item) {
  if (const auto* block = std::get_if<RowBlock>(&item)) return AddRows(*block);
  if (const auto* end = std::get_if<EndMarker>(&item)) {
    return TakeEnd(*end).transform_error([](std::string reason) { return ImportError{.reason = std::move(reason)}; });
  }
  return Add(std::get<std::expected<Line, ParseError>>(std::move(item)));
}

std::expected<void, ImportError> Importer::AddRows(const RowBlock& block) {
  const auto refused = [this](std::string reason, bool is_unknown = false) {
    return std::unexpected(ImportError{line_number_, 1, std::move(reason), is_unknown});
  };
  if (line_number_ == 0) return refused("the backup begins with rows instead of its header");
  if (!greatest_row_.empty()) return refused(kMixedForms);
  if (!block_order_) block_order_.emplace();
  Record record;
  for (const auto& [key, value] : block.batch.rows) {
    ++line_number_;
    if (const auto read = ReadRow(key, value, block.old_expiries, record); !read) {
      return refused(read.error().reason, read.error().is_unknown);
    }
    if (!block_order_->Advance(key)) return refused(Describe(key) + " is out of order");
    if (const auto* kv = std::get_if<KvLine>(&record)) NoteWrite(kv->record.meta().proposed_at_ms());
    if (observer_ != nullptr) observer_->See(line_number_, record);
  }
  report_.record_count += block.batch.rows.size();
  state_.old_expiries = std::max(state_.old_expiries, block.old_expiries);
  state_hash_.Add(block.batch);
  if (Status written = sink_.WriteSorted(block.batch); !written) return refused(std::move(written.error()));
  return {};
}

Importer::Status Importer::TakeEnd(const EndMarker& end) {
  if (end.state_hash != state_hash_.value() + sm::SeqHash(state_.last_seq)) {
    return std::unexpected("the rows do not add up to the state hash in the end marker");
  }
  if (observer_ != nullptr) observer_->SeeEnd();
  return {};
}

std::expected<void, ImportError> Importer::Add(Record record) {
  ++line_number_;
  if (const auto* header = std::get_if<HeaderLine>(&record)) {
    report_.version = header->version;
    return {};
  }
  ++report_.record_count;
  if (Status status = Take(std::move(record)); !status) return std::unexpected(ImportError{.reason = status.error()});
  return {};
}

Importer::Status Importer::TakeHeader(const Line& line) {
  // Documents of the first version had no header.
  if (line.tree != "header") return std::unexpected(InvalidVersion("V0"));
  const auto* header = std::get_if<HeaderLine>(&line.record);
  if (header == nullptr) return std::unexpected("the header line holds " + line.variant + " instead of DataHeader");
  if (header->key != "header") return std::unexpected("the header line has the key `" + header->key + "`");
  if (header->version == "V0" || header->version == "V001") return std::unexpected(InvalidVersion(header->version));
  report_.version = header->version;
  return {};
}

Importer::Status Importer::Route(Line&& line) {
  bool state_tree = line.tree.starts_with(kStateTreePrefix);
  if (line.part == Part::kHeader) {
    report_.record_count += state_tree ? 1 : 0;
    return {};
  }
  ++report_.record_count;
  if (state_tree && line.part == Part::kLog) {
    return std::unexpected("Failed to convert RaftStoreEntry to SMEntry: SMEntry does not contain " + line.variant);
  }
  if (!state_tree && line.part == Part::kState) {
    return std::unexpected("tree `" + line.tree + "` cannot contain " + line.variant);
  }
  return Take(std::move(line.record));
}

Importer::Status Importer::Take(Record&& record) {
  if (auto* kv = std::get_if<KvLine>(&record)) {
    NoteWrite(kv->record.meta().proposed_at_ms());
    return TakeRow(RowOf(*kv));
  }
  if (auto* expire = std::get_if<ExpireLine>(&record)) return TakeRow(RowOf(std::move(*expire), state_.old_expiries));
  if (auto* entry = std::get_if<EntryLine>(&record)) return TakeEntry(std::move(entry->entry));
  if (auto* vote = std::get_if<VoteLine>(&record)) return TakeVote(vote->vote);
  if (auto* committed = std::get_if<CommittedLine>(&record)) return TakeCommitted(committed->id);
  if (auto* purged = std::get_if<PurgedLine>(&record)) return TakePurged(purged->id);
  // Of these, the last line wins.
  if (auto* node_id = std::get_if<NodeIdLine>(&record)) node_id_ = node_id->id;
  if (auto* sequences = std::get_if<SequencesLine>(&record)) state_.last_seq = sequences->last_seq;
  if (auto* applied = std::get_if<LastAppliedLine>(&record)) state_.last_applied = applied->id;
  if (auto* last = std::get_if<LastMembershipLine>(&record)) state_.membership = std::move(last->membership);
  if (auto* features = std::get_if<FeaturesLine>(&record)) state_.features = std::move(features->names);
  if (auto* node = std::get_if<NodeLine>(&record)) state_.nodes[node->id] = std::move(node->node);
  return {};
}

Importer::Status Importer::TakeVote(const std::optional<Vote>& vote) {
  if (!vote.has_value()) return {};
  auto rank = [](const Vote& v) { return std::tuple(v.term, v.node_id, v.committed); };
  if (vote_.has_value() && rank(*vote) < rank(*vote_))
    return std::unexpected("the vote is smaller than an earlier one");
  vote_ = vote;
  return {};
}

Importer::Status Importer::TakeCommitted(const std::optional<LogId>& id) {
  if (!id.has_value()) return {};
  if (committed_.has_value() && *id < *committed_) {
    return std::unexpected("committed goes back from " + ToString(*committed_) + " to " + ToString(*id));
  }
  committed_ = id;
  return {};
}

Importer::Status Importer::TakePurged(const std::optional<LogId>& id) {
  if (!id.has_value() || (log_.purged.has_value() && *log_.purged >= *id)) return {};
  if (Status status = CheckIndex(*id); !status) return status;
  if (!log_.last.has_value() || log_.last->index <= id->index) return ResetLog(*id);
  // As if it had come before the entries, which then go on from it.
  if (Status status = CheckFollows(*id, log_.After(id->index)); !status) return status;
  log_.purged = id;
  return FlushLog({.purge_to = id});
}

Importer::Status Importer::TakeEntry(Entry entry) {
  if (!report_.max_log_id.has_value() || *report_.max_log_id < entry.id) report_.max_log_id = entry.id;
  if (entry.kind == EntryKind::kNormal) {
    report_.last_command = entry.id;
    NoteWrite(sm::PeekTime(*entry.payload).value_or(0));
  }
  return AppendEntry(std::move(entry));
}

void Importer::NoteWrite(std::uint64_t time_ms) {
  const std::uint64_t oldest = import_.oldest_write_ms();
  if (time_ms != 0 && (oldest == 0 || time_ms < oldest)) import_.set_oldest_write_ms(time_ms);
}

Importer::Status Importer::CheckIndex(const LogId& id) {
  if (id.index.value() < std::numeric_limits<std::uint64_t>::max()) return {};
  return std::unexpected("the log index of " + ToString(id) + " is the greatest there is: no entry could follow");
}

Importer::Status Importer::CheckFollows(const LogId& before, const LogId& id) {
  if (id.index != before.index.Next()) {
    return std::unexpected("log entries are not consecutive: " + ToString(id) + " follows " + ToString(before));
  }
  if (before >= id) {
    return std::unexpected("log ids do not grow: " + ToString(id) + " follows " + ToString(before));
  }
  return {};
}

Importer::Status Importer::AppendEntry(Entry entry) {
  const std::optional<LogId>& before = log_.last.has_value() ? log_.last : log_.purged;
  if (Status status = CheckIndex(entry.id); !status) return status;
  if (before.has_value()) {
    if (Status status = CheckFollows(*before, entry.id); !status) return status;
  }
  log_.Append(entry.id);
  entry_bytes_ += entry.ByteSize();
  entries_.push_back(std::move(entry));
  return entry_bytes_ < knobs.import_batch_bytes ? Status() : FlushLog();
}

Importer::Status Importer::ResetLog(const LogId& purged) {
  entries_.clear();
  entry_bytes_ = 0;
  log_ = {std::nullopt, purged, {}};
  return sink_.WriteLog({.reset_to = purged});
}

Importer::Status Importer::FlushLog(io::LogBatch batch) {
  batch.append = std::exchange(entries_, {});
  entry_bytes_ = 0;
  return sink_.WriteLog(std::move(batch));
}

Importer::Status Importer::TakeRow(sm::Row row) {
  if (block_order_) return std::unexpected(kMixedForms);
  auto& [key, value] = row;
  std::string& greatest = greatest_row_[key[0]];
  if (greatest < key) {
    greatest = key;
    return PutRow(std::move(key), std::move(value));
  }
  if (greatest == key) return std::unexpected("duplicate " + Describe(key));
  // Out of order: only the sink knows whether it came before.
  if (Status status = FlushRows(); !status) return status;
  if (sink_.HasRow(key)) return std::unexpected("duplicate " + Describe(key));
  return PutRow(std::move(key), std::move(value));
}

Importer::Status Importer::PutRow(std::string key, std::string value) {
  state_hash_.Add(key, value);
  row_bytes_ += key.size() + value.size();
  rows_.emplace_back(std::move(key), std::move(value));
  return row_bytes_ < knobs.import_batch_bytes ? Status() : FlushRows();
}

Importer::Status Importer::FlushRows() {
  row_bytes_ = 0;
  if (rows_.empty()) return {};
  return sink_.WriteState(std::exchange(rows_, {}));
}

std::expected<ImportReport, ImportError> Importer::Finish(const std::optional<NewCluster>& new_cluster, SeqPlan seqs) {
  CHECK(seqs.bump == 0 || new_cluster.has_value());
  if (line_number_ == 0) return std::unexpected(ImportError{.reason = "no data found"});
  const bool is_behind = report_.last_command > state_.last_applied;
  const bool settles = seqs.bump > 0 || (new_cluster && new_cluster->applies_log && is_behind);
  Status status = settles ? BumpSeq(seqs.bump) : Status();
  report_.last_applied = state_.last_applied;
  report_.last_seq = state_.last_seq;
  for (const auto& [id, node] : state_.nodes) {
    pb::RaftAddress& address = *import_.add_addresses();
    address.set_host(node.addr());
    address.set_port(node.port());
  }
  if (status && new_cluster.has_value()) status = Recluster(*new_cluster, seqs.bump);
  report_.lost = WhatIsLost(log_.Before(), report_.last_applied);
  report_.may_be_incomplete = !log_.purged && !committed_ && !new_cluster;
  if (!status && !report_.lost.empty()) status = std::unexpected(report_.lost);  // the cause
  report_.is_seq_raise_due = seqs.is_raised;
  if (status) status = RecordImport(seqs);
  if (status) status = FinishState();
  if (status) status = FinishLog();
  if (!status) return std::unexpected(ImportError{.reason = std::move(status.error())});
  return report_;
}

// Applied entries change these rows, so they are written only once: before ApplyLog, or else at the end.
Importer::Status Importer::PutFeatures() {
  for (const std::string& name : std::exchange(state_.features, {})) {
    if (Status status = PutRow(sm::FeatureRow(name), ""); !status) return status;
  }
  return {};
}

// No entry stands for the bump, so the log of the backup goes: a node that replayed it would reach another seq.
Importer::Status Importer::BumpSeq(std::uint64_t bump) {
  if (std::string lost = WhatIsLost(log_.Before(), state_.last_applied); !lost.empty()) return std::unexpected(lost);
  if (log_.last && (!state_.last_applied || state_.last_applied->index < log_.last->index)) {
    if (report_.last_command > state_.last_applied) {
      if (Status status = ApplyLog(); !status) return status;
    }
    state_.last_applied = log_.last;
  }
  if (state_.last_seq > sm::kRaisedSeqMax || bump > sm::kRaisedSeqMax - state_.last_seq) {
    return std::unexpected("a bump of " + Text(bump) + " takes the seq " + Text(state_.last_seq) + " above " +
                           Text(sm::kRaisedSeqMax) + ": choose a smaller --bump-seq");
  }
  state_.last_seq += bump;
  const LogId base = state_.last_applied.value_or(LogId{});
  state_.last_applied = committed_ = base;
  return ResetLog(base);
}

Importer::Status Importer::ApplyLog() {
  if (Status status = PutFeatures(); !status) return status;
  const std::uint64_t hash = state_hash_.value() + sm::SeqHash(state_.last_seq);
  rows_.emplace_back(sm::kLastSeqRow, Text(state_.last_seq));
  rows_.emplace_back(sm::kStateHashRow, Text(hash));
  rows_.emplace_back(sm::kRowCountsRow, sm::RowCountsText(state_hash_.counts(), hash));
  if (Status status = FlushRows(); !status) return status;
  if (Status status = FlushLog(); !status) return status;
  const LogIndex begin = state_.last_applied ? state_.last_applied->index.Next() : LogIndex(0);
  const auto totals = sink_.ApplyLog(begin, log_.last->index.Next());
  if (!totals) return std::unexpected(totals.error());
  state_.last_seq = totals->last_seq;
  state_hash_ = sm::RowsHash(totals->hash - sm::SeqHash(totals->last_seq));
  applied_counts_ = totals->counts;
  return {};
}

Importer::Status Importer::Recluster(NewCluster new_cluster, std::uint64_t seq_bump) {
  const std::optional<LogId>& applied = state_.last_applied;
  std::optional<LogId> base = report_.max_log_id;
  if (applied.has_value() && (!base.has_value() || *base < *applied)) base = applied;
  new_cluster.name = NameOf(new_cluster, base, state_hash_.value(), seq_bump);
  report_.cluster = new_cluster.name;

  node_id_ = new_cluster.self;
  new_cluster.parent.set_index(base.value_or(LogId()).index.value());
  rows_.emplace_back(sm::kParentRow, new_cluster.parent.SerializeAsString());
  report_.has_new_address = !new_cluster.StaysAt(state_.nodes);
  state_.nodes = new_cluster.Nodes();
  *state_.membership.mutable_membership() = ToProto(new_cluster.MembershipOf());
  state_.membership.mutable_identity()->set_cluster_id(new_cluster.name.value());
  state_.membership.clear_log_id();
  if (applied.has_value()) *state_.membership.mutable_log_id() = ToProto(*applied);
  if (base.has_value()) {
    if (Status status = CheckIndex(*base); !status) return status;
  }
  const std::optional<LogId>& end = log_.last.has_value() ? log_.last : log_.purged;
  // The state is ahead of the log: its entries are of no use any more, and the new ones would leave a gap (§12.2).
  if (base.has_value() && end.has_value() && base->index != end->index && *end < *base) {
    if (Status status = ResetLog(*base); !status) return status;
  }
  for (Entry& entry : new_cluster.EntriesAfter(base)) {
    if (Status status = AppendEntry(std::move(entry)); !status) return status;
  }
  return {};
}

Importer::Status Importer::RecordImport(SeqPlan seqs) {
  const std::optional<LogId> last = std::max({log_.last, log_.purged, state_.last_applied});
  // A takeover neither makes a cluster nor raises the seq. Its log proves nothing, because upstream's nodes may go on.
  if (seqs.is_raised || report_.cluster != ClusterId()) import_.set_log_end(EndOf(last).value());
  import_.set_term(std::max(last.value_or(LogId()).term, vote_.value_or(Vote()).term).value());
  import_.set_is_seq_raise_due(seqs.is_raised);
  import_.set_seq_used(seqs.used);
  if (report_.cluster != ClusterId()) import_.set_first_seq(state_.last_seq);
  return PutRow(std::string(sm::kImportRow), import_.SerializeAsString());
}

Importer::Status Importer::FinishState() {
  if (Status status = PutFeatures(); !status) return status;
  if (Status status = PutRow(std::string(sm::kLastSeqRow), Text(state_.last_seq)); !status) return status;
  if (state_.last_applied.has_value()) {
    Status status = PutRow(std::string(sm::kLastAppliedRow), ToProto(*state_.last_applied).SerializeAsString());
    if (!status) return status;
  }
  if (state_.old_expiries != 0) {
    Status status = PutRow(std::string(sm::kOldExpiriesRow), Text(state_.old_expiries));
    if (!status) return status;
  }
  Status status = PutRow(std::string(sm::kLastMembershipRow), state_.membership.SerializeAsString());
  for (const auto& [id, node] : state_.nodes) {
    if (!status) return status;
    status = PutRow(sm::NodeRow(id), node.SerializeAsString());
  }
  if (!status) return status;
  // Stored with the rows, so that a node that starts on them has not to read all of them for it.
  report_.state_hash = state_hash_.value();
  status = PutRow(std::string(sm::kStateHashRow), Text(report_.state_hash));
  if (!status) return status;
  const sm::RowCounts counts = applied_counts_.value_or(state_hash_.counts());
  status = PutRow(std::string(sm::kRowCountsRow), sm::RowCountsText(counts, report_.state_hash));
  return status ? FlushRows() : status;
}

Importer::Status Importer::FinishLog() {
  io::LogBatch batch;
  batch.node_id = node_id_;
  if (vote_.has_value()) batch.hard_state = HardStateOf(*vote_);
  batch.committed = committed_;
  return FlushLog(std::move(batch));
}

}  // namespace metasrv::backup
