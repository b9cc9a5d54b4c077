#include "backup/file/export/exporter.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

#include "backup/file/format/encode.h"
#include "backup/file/format/version.h"
#include "common/check.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::backup {
namespace {

// `record` as a T; what it held if it was one, so that its memory serves again.
template <class T>
T& As(Record& record) {
  T* same = std::get_if<T>(&record);
  return same != nullptr ? *same : record.emplace<T>();
}

// As sm::ParseRow.
void ParseInto(google::protobuf::MessageLite& out, std::string_view value) {
  CHECK(out.ParseFromArray(value.data(), static_cast<int>(value.size())));
}

void ReadRow(char table, std::string_view key, std::string_view value, std::uint64_t old_expiries, Record& out) {
  switch (table) {
    case sm::kNodeTable: out = NodeLine{sm::IdOfNodeRow(key), sm::ParseRow<meta::Node>(value)}; return;
    case sm::kExpireTable: {
      auto& line = As<ExpireLine>(out);
      std::tie(line.time_ms, line.seq) = sm::TimeAndSeqOfExpireRow(key);
      ParseInto(line.value, value);
      if (line.value.seq() == sm::kExpiryValueSeq && line.seq > old_expiries) line.value.set_seq(line.seq);
      return;
    }
    default: {
      auto& line = As<KvLine>(out);
      line.key = sm::KeyOfRecordRow(key);
      return ParseInto(line.record, value);
    }
  }
}

}  // namespace

Exporter::Exporter(Source source)
    : source_(std::move(source)),
      old_expiries_(sm::ReadOldExpiries(*source_.state)),
      entry_(NextEntry()),
      has_entries_(entry_.has_value()) {
  const pb::Import import = sm::ReadImport(*source_.state);
  // Upstream fills a new member by replaying the log, and would arrive at other seqs without the raise.
  if (import.has_seq_raise()) SkipLogThrough(sm::FromProto(import.seq_raise()));
  // Upstream leads without an election if it finds a committed vote for itself, although a leader's own log may lack
  // committed entries (docs/decisions/0052). An imported vote stays as it came, so that its export is the same file.
  std::optional<HardState>& vote = source_.hard_state;
  const bool is_own = vote && vote->voted_for.value_or(source_.node_id) == source_.node_id;
  if (is_own && source_.has_other_voters && vote->term > Term(import.term())) vote->leader_established = false;
}

void Exporter::SkipLogThrough(const LogId& last) {
  source_.purged = std::max(source_.purged, std::optional(last));
  while (entry_ && entry_->id.index <= last.index) entry_ = NextEntry();
}

std::optional<Record> Exporter::LogScalar(std::size_t position) const {
  switch (position) {
    case 0: return HeaderLine{"header", std::string(kDataVersion)};
    case 1: return NodeIdLine{source_.node_id};
    case 2: {
      VoteLine line;
      if (source_.hard_state.has_value()) line.vote = VoteOf(*source_.hard_state, source_.node_id);
      return line;
    }
    case 3: return CommittedLine{source_.committed};
    case 4: return PurgedLine{source_.purged};
    default: return std::nullopt;
  }
}

std::optional<Record> Exporter::StateScalar(std::size_t position) const {
  std::optional<LogId> applied = sm::ReadLastApplied(*source_.state);
  // Without a last applied entry its line is left out.
  if (!applied.has_value() && position > 0) ++position;
  switch (position) {
    case 0: return SequencesLine{sm::ReadLastSeq(*source_.state)};
    case 1: return LastAppliedLine{*applied};
    case 2: return LastMembershipLine{sm::ReadLastMembership(*source_.state)};
    case 3: {
      FeaturesLine line{sm::ReadFeatures(*source_.state)};
      if (line.names.empty()) return std::nullopt;
      return line;
    }
    default: return std::nullopt;
  }
}

bool Exporter::NextRow(char table) {
  if (rows_ == nullptr) {
    std::string prefix(1, table);
    rows_ = source_.state->Scan(prefix, sm::PrefixEnd(prefix));
  } else {
    rows_->Next();
  }
  if (rows_->Valid()) {
    ReadRow(table, rows_->key(), rows_->value(), old_expiries_, record_);
    return true;
  }
  rows_ = nullptr;
  return false;
}

bool Exporter::Produce() {
  const auto take = [this](auto record) { return record && (record_ = *std::move(record), true); };
  switch (stage_) {
    case Stage::kLogScalars: return take(LogScalar(position_++));
    case Stage::kEntries:
      if (!entry_) return false;
      As<EntryLine>(record_).entry = *std::exchange(entry_, NextEntry());
      return true;
    case Stage::kStateScalars: return take(StateScalar(position_++));
    case Stage::kNodes: return NextRow(sm::kNodeTable);
    case Stage::kExpire: return NextRow(sm::kExpireTable);
    case Stage::kRecords: return NextRow(sm::kRecordTable);
    case Stage::kEnd: return false;
  }
  return false;
}

bool Exporter::HasState() const {
  if (has_entries_ || source_.purged.has_value()) return true;
  return source_.state->Scan("", "")->Valid();
}

Exporter::Stage Exporter::After(Stage stage) const {
  switch (stage) {
    case Stage::kLogScalars: return Stage::kEntries;
    case Stage::kEntries: return HasState() ? Stage::kStateScalars : Stage::kEnd;
    case Stage::kStateScalars: return Stage::kNodes;
    case Stage::kNodes: return Stage::kExpire;
    case Stage::kExpire: return Stage::kRecords;
    case Stage::kRecords:
    case Stage::kEnd: return Stage::kEnd;
  }
  return Stage::kEnd;
}

bool Exporter::Advance() {
  while (stage_ != Stage::kEnd) {
    if (Produce()) return true;
    stage_ = After(stage_);
    position_ = 0;
  }
  return false;
}

std::optional<Record> Exporter::NextRecord() {
  if (!Advance()) return std::nullopt;
  return std::move(record_);
}

bool Exporter::Next(std::string* line) {
  line->clear();
  if (!Advance()) return false;
  AppendLine(record_, line);
  return true;
}

}  // namespace metasrv::backup
