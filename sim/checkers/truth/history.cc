#include "sim/checkers/truth/history.h"

#include <algorithm>

#include "common/check.h"
#include "common/prng.h"
#include "node/wire.h"
#include "sim/checkers/invariants/cascade_rules.h"
#include "sim/checkers/request_check.h"
#include "sim/checkers/rows_check.h"
#include "sim/checkers/truth/stored_form.h"
#include "sim/model/admission.h"
#include "sm/bulk/change_log.h"
#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

// The check reads all rows, and a wrong counter stays wrong.
constexpr std::uint64_t kEntriesPerRowsCheck = 32;

std::uint64_t HashOf(const sm::SharedRecord& record, std::uint64_t seed) {
  return record != nullptr ? Hash64(record->stored(), seed) : MixHash(seed, 0);
}

std::string StoredText(const sm::SharedRecord& record) { return record ? record->Decode().ShortDebugString() : "none"; }

bool SameChanges(const std::vector<ModelChange>& expected, const std::vector<sm::Change>& actual) {
  return std::equal(expected.begin(), expected.end(), actual.begin(), actual.end(),
                    [](const ModelChange& a, const sm::Change& b) {
                      return a.key == b.key && IsStoredAs(a.before, b.before) && IsStoredAs(a.after, b.after);
                    });
}

std::vector<sm::Change> AllChangesOf(const sm::Applied& applied) {
  return applied.bulk_changes ? sm::ChangeCursor(applied.bulk_changes, "", std::nullopt).Next({}) : applied.changes;
}

// The entry's time still makes records expire.
Entry WithoutFormerMembers(const Entry& entry) {
  if (entry.kind != EntryKind::kNormal) return Entry::Blank(entry.id);
  pb::Command command = ModelCommandOf(*entry.payload);
  if (!command.has_add_node() && !command.has_remove_node()) return entry;
  command.mutable_transaction();
  return Entry::Normal(entry.id, command.SerializeAsString());
}

}  // namespace

std::vector<ModelChange> ModelChangesOf(const sm::Applied& applied) {
  const auto decoded = [](const sm::SharedRecord& record) {
    return record ? std::optional(record->Decode()) : std::nullopt;
  };
  std::vector<ModelChange> changes;
  for (const sm::Change& change : AllChangesOf(applied)) {
    changes.push_back({change.key, decoded(change.before), decoded(change.after)});
  }
  return changes;
}

std::uint64_t ChangesHash(const sm::Applied& applied) {
  std::uint64_t hash = 0;
  for (const sm::Change& change : AllChangesOf(applied)) {
    hash = HashOf(change.after, HashOf(change.before, Hash64(change.key, hash)));
  }
  return hash;
}

ModelState ModelStateOf(const sm::PersistentMap& rows) { return DecodeRows(sm::MapReader(rows)).state; }

History::History(const LogMatching& stored, TokenOf token_of, Verdict& verdict)
    : stored_(stored),
      token_of_(std::move(token_of)),
      verdict_(verdict),
      replica_store_(rows_, {}),
      replica_(replica_store_) {}

void History::StartFrom(const sm::PersistentMap& rows, const std::optional<LogId>& applied, LogIndex import_point) {
  CHECK(steps_.empty());
  import_point_ = import_point;
  sm::WriteBatch batch;
  for (auto row = rows.LowerBound(""); row.Valid(); row.Next()) batch.Put(row.row().first, row.row().second);
  CHECK(replica_store_.Write(std::move(batch)));
  replica_.Reload();
  if (applied) {
    begin_ = applied->index;
    imported_end_ = begin_.Next();
    Step base;
    base.id = *applied;
    base.row_sum = replica_store_.row_sum();
    steps_.push_back(std::move(base));
  }
  model_ = Model(ModelStateOf(rows));
  features_[end()] = model_.state().features;
  for (const auto& [key, record] : model_.state().records) versions_[key].push_back({end(), record});
}

void History::AdvanceTo(LogId last) {
  // Walk back along the predecessors to what is already executed, then execute forward.
  std::vector<const Entry*> path;
  std::optional<LeaderId> leader = last.leader_id();
  for (LogIndex index = last.index; index.Next() > end(); index = index.Prev()) {
    const LogMatching::Known* known = leader ? stored_.Find(*leader, index) : nullptr;
    if (known == nullptr) {
      verdict_.Broken(kLogMatching,
                      "an entry was applied at index " + std::to_string(index.value()) + " that no node ever stored");
      return;
    }
    path.push_back(&known->entry);
    leader = known->before;
    if (index == LogIndex(0)) break;
  }
  for (auto entry = path.rbegin(); entry != path.rend() && !verdict_.failed(); ++entry) {
    Execute((*entry)->id.index < import_point_ ? WithoutFormerMembers(**entry) : **entry);
  }
}

void History::Execute(const Entry& entry) {
  sm::LogEntry input;
  input.id = entry.id;
  meta::Membership membership;
  pb::MembershipIdentity identity;
  if (entry.kind == EntryKind::kMembership) {
    membership = node::ToProto(*entry.membership);
    input.membership = &membership;
    identity = node::ToProto(entry.membership->identity);
    input.identity = &identity;
  }
  ModelStep expected;
  Step step;
  step.id = entry.id;
  pb::Command command;
  if (entry.kind == EntryKind::kNormal) {
    input.command = *entry.payload;
    command = ModelCommandOf(*entry.payload);
    CheckTime(entry.id, command);
    step.token = token_of_(command);
    step.ttls = TtlsOf(command);
    step.needs_cascade_switch = NeedsCascadeSwitch(command);
    if (const pb::Command* sent = request_of_ ? request_of_(step) : nullptr) {
      CheckRequest(*sent, command, model_.state(), verdict_);
    }
    const std::uint64_t seq_before = model_.state().last_seq;
    expected = model_.Apply(command);
    seqs_.OnApplied(entry.id, command, seq_before, model_.state().last_seq);
  }
  const Seq replica_seq = replica_.last_seq();
  const auto applied = replica_.Apply({&input, 1});
  CHECK(applied && applied->size() == 1);
  CompareWithModel(entry.id, expected, applied->front());
  // The replica's changes equal the model's, or the run has failed.
  CheckSeqsTaken(command, expected.changes, replica_seq.value(), replica_.last_seq().value(), entry.id, verdict_);
  if (entry.id.index.value() % kEntriesPerRowsCheck == 0) {
    CheckRowsAgree(rows_, "after " + ToString(entry.id), verdict_);
    CheckRowsHold(rows_, model_, "after " + ToString(entry.id), verdict_);
  }
  step.is_forgotten_repeat = expected.is_forgotten_repeat;
  step.log_time = log_time_;
  step.reply = applied->front().reply;
  step.changes_hash = ChangesHash(applied->front());
  step.row_sum = replica_store_.row_sum();
  const auto expired = static_cast<std::size_t>(std::ranges::count_if(expected.changes, [&](const ModelChange& change) {
    return change.before && !change.after && ModelExpiryMillis(*change.before) < log_time_;
  }));
  expired_count_ += expired;
  step.writes = expected.changes.size() - expected.swept;
  step.changes = std::move(expected.changes);
  steps_.push_back(std::move(step));
  for (const ModelChange& change : steps_.back().changes) versions_[change.key].push_back({end(), change.after});
  if (command.has_set_feature()) features_[end()] = model_.state().features;
  if (listener_) listener_(steps_.back());
}

void History::CheckTime(const LogId& id, const pb::Command& command) {
  if (!command.has_time_ms()) return;
  if (command.time_ms() < log_time_) {
    verdict_.Broken(kLogTime, ToString(id) + " carries time " + std::to_string(command.time_ms()) + " after " +
                                  std::to_string(log_time_));
  }
  log_time_ = command.time_ms();
}

void History::CompareWithModel(const LogId& id, const ModelStep& expected, const sm::Applied& actual) {
  if (expected.reply.SerializeAsString() != actual.reply.SerializeAsString()) {
    verdict_.Broken(kModelAgrees, ToString(id) + " answers " + actual.reply.ShortDebugString() +
                                      "; the model answers " + expected.reply.ShortDebugString());
    return;
  }
  if (SameChanges(expected.changes, actual.changes)) return;
  std::string detail = ToString(id) + " changes";
  for (const auto& change : actual.changes)
    detail += " " + change.key + ": " + StoredText(change.before) + " -> " + StoredText(change.after);
  detail += "; in the model";
  for (const auto& change : expected.changes)
    detail += " " + change.key + ": " + RecordText(change.before) + " -> " + RecordText(change.after);
  verdict_.Broken(kModelAgrees, detail);
}

const std::set<std::string>& History::FeaturesAt(LogIndex end) const {
  return std::prev(features_.upper_bound(end))->second;
}

std::map<NodeId, meta::Node> History::Nodes() const {
  std::map<NodeId, meta::Node> nodes;
  for (const auto& [id, node] : model_.state().nodes) nodes.emplace(NodeId(id), node);
  return nodes;
}

std::optional<meta::SeqV> History::RecordAt(const std::string& key, LogIndex end) const {
  const auto found = versions_.find(key);
  if (found == versions_.end()) return std::nullopt;
  const auto after = std::ranges::upper_bound(found->second, end, std::less(), &Version::end);
  return after == found->second.begin() ? std::nullopt : std::prev(after)->record;
}

std::vector<std::pair<std::string, meta::SeqV>> History::ListAt(const std::string& prefix, LogIndex end) const {
  std::vector<std::pair<std::string, meta::SeqV>> found;
  for (auto it = versions_.lower_bound(prefix); it != versions_.end() && it->first.starts_with(prefix); ++it) {
    if (auto record = RecordAt(it->first, end)) found.emplace_back(it->first, *std::move(record));
  }
  return found;
}

}  // namespace metasrv::sim
