#include "sim/checkers/backups/backup_check.h"

#include <algorithm>

#include "backup/import/verify.h"
#include "sim/checkers/rows_check.h"
#include "sim/checkers/truth/history.h"
#include "sim/storage/disk_image.h"
#include "sm/layout.h"
#include "sm/mem_store.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

using Lines = std::vector<std::string>;

// `verify` warns of each such member. A node that joins, or has just bootstrapped the cluster, is a member before the
// state has its address.
std::size_t CountMembersWithoutAddress(const backup::VerifyReport& report) {
  const auto lacks_address = [&](NodeId id) { return !report.nodes.contains(id); };
  return static_cast<std::size_t>(std::ranges::count_if(report.membership.nodes, lacks_address));
}

bool Summarizes(const backup::VerifyReport& report, const DiskImage& image) {
  const DecodedRows rows = DecodeRows(sm::MapReader(image.state));
  const io::LogContents log = image.log.ToContents();
  const auto& entries = image.log.entries;
  const bool has_ends =
      entries.empty() || (report.first_entry == entries.front().id && report.last_entry == entries.back().id);
  return has_ends && report.entries == entries.size() && report.node_id == log.node_id && report.purged == log.purged &&
         report.committed == log.committed && report.vote.has_value() == log.hard_state.has_value() &&
         report.records == rows.state.records.size() && report.expiries == rows.expiries.size() &&
         report.last_seq == rows.state.last_seq && report.nodes.size() == rows.state.nodes.size() &&
         report.import.state_hash == rows.hash;
}

void CheckByItself(const Lines& lines, const DiskImage& image, Verdict& verdict) {
  const auto report = VerifyLines(lines);
  if (!report) return verdict.Broken(kBackupIsSound, report.error());
  if (!Summarizes(*report, image)) return verdict.Broken(kBackupIsSound, "the summary of `verify` is wrong");
  const bool is_refused = report->findings_total > (image.log.last() ? 0 : 1);  // a backup of nothing is refused
  if (is_refused || report->warnings.size() > CountMembersWithoutAddress(*report))
    verdict.Broken(kBackupIsSound, AnomaliesOf(*report));
}

void CheckBackupRecords(const DiskImage& image, History& history, Verdict& verdict) {
  const sm::MapReader state(image.state);
  const auto applied = sm::ReadLastApplied(state);
  if (applied) history.AdvanceTo(*applied);
  if (verdict.failed()) return;
  auto expected = history.ListAt("", applied ? applied->index.Next() : LogIndex(0));
  auto at = expected.begin();
  const std::string table = sm::RecordRow("");
  for (auto row = state.Scan(table, sm::PrefixEnd(table)); row->Valid(); row->Next(), ++at) {
    const std::string key(sm::KeyOfRecordRow(row->key()));
    if (at == expected.end() || at->first != key || !SameRecord(at->second, sm::ParseRow<meta::SeqV>(row->value()))) {
      return verdict.Broken(kBackupIsHistory, key + " after " + (applied ? ToString(*applied) : "nothing"));
    }
  }
  if (at != expected.end()) verdict.Broken(kBackupIsHistory, at->first + " is missing");
  if (ModelStateOf(image.state).features != history.FeaturesAt(EndOf(applied))) {
    verdict.Broken(kBackupIsHistory, "the features differ");
  }
}

}  // namespace

void CheckBackup(const std::vector<std::string>& lines, History& history, Verdict& verdict) {
  const auto image = ImportLines(lines);
  if (!image) return verdict.Broken(kBackupIsSound, image.error());
  CheckByItself(lines, *image, verdict);
  if (verdict.failed()) return;
  CheckBackupRecords(*image, history, verdict);
  const Lines again = ExportLines(*image);
  const auto [one, other] = std::ranges::mismatch(lines, again);
  // A node that has nothing gives five lines; what is imported from them has a state (export-format.md §9, N24).
  if (one == lines.end() && (other == again.end() || lines.size() == 5)) return;
  verdict.Broken(kBackupIsFixedPoint, one == lines.end() ? "more lines" : *one);
}

}  // namespace metasrv::sim
