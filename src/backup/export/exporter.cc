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

// GCC warns falsely when it inlines only one of a generator's two allocation functions.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmismatched-new-delete"

namespace metasrv::backup {

namespace {

std::unique_ptr<sm::Iterator> ScanTable(const sm::Reader& state, char table) {
  const std::string prefix(1, table);
  return state.Scan(prefix, sm::PrefixEnd(prefix));
}

// Upstream leads without an election if it finds a committed vote for itself, although a leader's own log may lack
// committed entries (docs/decisions/0052). An imported vote stays as it came, so that its export is the same file.
VoteLine VoteLineOf(const Source& source, const pb::Import& import) {
  if (!source.hard_state) return {};
  HardState vote = *source.hard_state;
  const bool is_own = vote.voted_for.value_or(source.node_id) == source.node_id;
  if (is_own && source.has_other_voters && vote.term > Term(import.term())) vote.leader_established = false;
  return {VoteOf(vote, source.node_id)};
}

// Yields all lines before the expiry index and the records. The log begins after `applied`, if that is set.
std::generator<Record> HeadLines(Source& source, std::optional<LogId> applied) {
  const sm::Reader& state = *source.state;
  const auto next_entry = [&source] { return source.log ? source.log->Next() : std::nullopt; };
  std::optional<Entry> entry = next_entry();
  const pb::Import import = sm::ReadImport(state);
  // Upstream fills a new member by replaying the log, and would arrive at other seqs without the raise.
  const auto raise = import.has_seq_raise() ? std::optional(sm::FromProto(import.seq_raise())) : std::nullopt;
  const std::optional<LogId> skipped = std::max(raise, applied);
  const std::optional<LogId> purged = std::max(source.purged, skipped);
  const bool has_log = entry || purged;
  while (entry && skipped && entry->id.index <= skipped->index) entry = next_entry();
  // An entry of an earlier term than the state's was never committed, and cannot follow the purged ones.
  if (entry && entry->id < applied) entry.reset();

  co_yield HeaderLine{"header", std::string(kDataVersion)};
  co_yield NodeIdLine{source.node_id};
  co_yield VoteLineOf(source, import);
  co_yield CommittedLine{std::max(source.committed, applied)};
  co_yield PurgedLine{purged};
  for (; entry; entry = next_entry()) co_yield EntryLine{*std::move(entry)};
  if (!has_log && !state.Scan("", "")->Valid()) co_return;

  co_yield SequencesLine{sm::ReadLastSeq(state)};
  if (const auto last = sm::ReadLastApplied(state)) co_yield LastAppliedLine{*last};
  co_yield LastMembershipLine{sm::ReadLastMembership(state)};
  if (FeaturesLine features{sm::ReadFeatures(state)}; !features.names.empty()) co_yield std::move(features);
  for (const auto rows = ScanTable(state, sm::kNodeTable); rows->Valid(); rows->Next()) {
    co_yield NodeLine{sm::IdOfNodeRow(rows->key()), sm::ParseRow<meta::Node>(rows->value())};
  }
}

}  // namespace

std::generator<Record&> ExportRecords(Source source) {
  for (Record&& line : HeadLines(source, std::nullopt)) co_yield line;
  const std::uint64_t old_expiries = sm::ReadOldExpiries(*source.state);
  Record record;
  for (const char table : {sm::kExpireTable, sm::kRecordTable}) {
    for (const auto rows = ScanTable(*source.state, table); rows->Valid(); rows->Next()) {
      CHECK(ReadRow(rows->key(), rows->value(), old_expiries, record).has_value());
      co_yield record;
    }
  }
}

std::generator<const std::string&> ExportLines(Source source) {
  std::string line;
  for (const Record& record : ExportRecords(std::move(source))) {
    line.clear();
    AppendLine(record, &line);
    co_yield line;
  }
}

std::generator<pb::BackupPart&> ExportParts(Source source) {
  for (const Record& line : HeadLines(source, sm::ReadLastApplied(*source.state))) {
    pb::BackupPart part;
    AppendLine(line, part.mutable_line());
    co_yield part;
  }
  const std::uint64_t old_expiries = sm::ReadOldExpiries(*source.state);
  pb::BackupPart block;
  for (const char table : {sm::kExpireTable, sm::kRecordTable}) {
    for (const auto rows = ScanTable(*source.state, table); rows->Valid(); rows->Next()) {
      if (!block.has_rows()) {
        block.set_old_expiries(old_expiries);
        block.mutable_rows()->reserve(knobs.row_block_bytes + knobs.row_block_bytes / 8);
      }
      sm::AppendRow(rows->key(), rows->value(), *block.mutable_rows());
      if (block.rows().size() < knobs.row_block_bytes) continue;
      co_yield block;
      block = {};
    }
  }
  if (block.has_rows()) co_yield block;
}

}  // namespace metasrv::backup

#pragma GCC diagnostic pop
