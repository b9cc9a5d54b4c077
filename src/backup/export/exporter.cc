#include "backup/export/exporter.h"

#include <algorithm>
#include <utility>

#include "backup/format/encode.h"
#include "backup/format/state_row.h"
#include "backup/format/version.h"
#include "backup/knobs.h"
#include "common/check.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "sm/row_stream.h"

namespace metasrv::backup {

Exporter::Exporter(Source source, Form form)
    : source_(std::move(source)),
      form_(form),
      old_expiries_(sm::ReadOldExpiries(*source_.state)),
      entry_(NextEntry()),
      has_entries_(entry_.has_value()) {
  const pb::Import import = sm::ReadImport(*source_.state);
  // Upstream fills a new member by replaying the log, and would arrive at other seqs without the raise.
  if (import.has_seq_raise()) SkipLogThrough(sm::FromProto(import.seq_raise()));
  if (const auto applied = sm::ReadLastApplied(*source_.state); applied && form == Form::kBinary) {
    SkipLogThrough(*applied);
    // An entry of an earlier term than the state's was never committed, and cannot follow the purged ones.
    if (entry_ && entry_->id < *applied) entry_.reset();
    source_.committed = std::max(source_.committed, applied);
  }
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
  if (!rows_->Valid()) {
    rows_ = nullptr;
    return false;
  }
  if (table == sm::kNodeTable) {
    record_ = NodeLine{sm::IdOfNodeRow(rows_->key()), sm::ParseRow<meta::Node>(rows_->value())};
  } else if (form_ == Form::kJson) {
    CHECK(ReadRow(rows_->key(), rows_->value(), old_expiries_, record_).has_value());
  }
  return true;
}

bool Exporter::Produce() {
  const auto take = [this](auto record) { return record && (record_ = *std::move(record), true); };
  switch (stage_) {
    case Stage::kLogScalars: return take(LogScalar(position_++));
    case Stage::kEntries:
      if (!entry_) return false;
      record_.emplace<EntryLine>().entry = *std::exchange(entry_, NextEntry());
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

std::optional<pb::BackupPart> Exporter::NextPart() {
  if (!Advance()) return std::nullopt;
  pb::BackupPart part;
  if (stage_ != Stage::kExpire && stage_ != Stage::kRecords) {
    AppendLine(record_, part.mutable_line());
    return part;
  }
  part.set_old_expiries(old_expiries_);
  std::string& rows = *part.mutable_rows();
  rows.reserve(knobs.row_block_bytes + knobs.row_block_bytes / 8);
  // Only rows follow the first row, so every further step yields one.
  do {
    sm::AppendRow(rows_->key(), rows_->value(), rows);
  } while (rows.size() < knobs.row_block_bytes && Advance());
  return part;
}

}  // namespace metasrv::backup
