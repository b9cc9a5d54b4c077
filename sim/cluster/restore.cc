#include "sim/cluster/restore.h"

#include <algorithm>
#include <utility>

#include "backup/file/export/exporter.h"
#include "backup/file/import/import.h"
#include "backup/file/import/recluster.h"
#include "backup/file/import/verify.h"
#include "common/check.h"
#include "sim/checkers/rows_check.h"
#include "sim/checkers/truth/history.h"
#include "sim/cluster/cluster.h"
#include "sm/layout.h"
#include "sm/mem_store.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

using Lines = std::vector<std::string>;

Lines Produce(backup::Source source) {
  backup::Exporter exporter(std::move(source));
  Lines lines;
  for (std::string line; exporter.Next(&line);) lines.push_back(line);
  return lines;
}

// One warning each. A node that joins, or has just bootstrapped the cluster, is a member before the state has its
// address.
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

void JudgeByItself(const Lines& lines, const DiskImage& image, Verdict& verdict) {
  const auto report = VerifyLines(lines);
  if (!report) return verdict.Broken(kBackupIsSound, report.error());
  if (!Summarizes(*report, image)) return verdict.Broken(kBackupIsSound, "the summary of `verify` is wrong");
  const bool is_refused = report->findings_total > (image.log.last() ? 0 : 1);  // a backup of nothing is refused
  if (is_refused || report->warnings.size() > CountMembersWithoutAddress(*report))
    verdict.Broken(kBackupIsSound, AnomaliesOf(*report));
}

void JudgeRecords(const DiskImage& image, History& history, Verdict& verdict) {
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
}

Restored DescribeDisks(std::map<NodeId, DiskImage> disks, LogIndex import_point, LogIndex committed_end) {
  Restored restored{.disks = std::move(disks), .import_point = import_point, .original = IssuedSeqs()};
  const DiskImage& one = restored.disks.begin()->second;
  const sm::MapReader state(one.state);
  restored.applied = sm::ReadLastApplied(state);
  const pb::StoredMembership stored = sm::ReadLastMembership(state);
  restored.membership = backup::FromProto(stored.membership());
  restored.membership.identity.cluster = ClusterId(stored.identity().cluster_id());
  const LogId purged = one.log.purged.value_or(restored.applied.value_or(LogId()));
  const LogIndex end = std::max({committed_end, EndOf(restored.applied), EndOf(one.log.committed)});
  for (LogIndex index; index < end; index = index.Next()) {
    const Entry* entry = one.log.Find(index);
    restored.committed.push_back((entry == nullptr ? purged : entry->id).leader_id());
  }
  return restored;
}

}  // namespace

std::vector<std::string> ExportLines(const node::Node& node) {
  node::ExportSource source = node.Export().value();
  return Produce({source.node_id, source.hard_state, source.committed, source.purged, std::move(source.log),
                  std::move(source.state), source.has_other_voters});
}

void JudgeBackup(const std::vector<std::string>& lines, History& history, Verdict& verdict) {
  const auto image = ImportLines(lines);
  if (!image) return verdict.Broken(kBackupIsSound, image.error());
  JudgeByItself(lines, *image, verdict);
  if (verdict.failed()) return;
  JudgeRecords(*image, history, verdict);
  const Lines again = ExportLines(*image);
  const auto [one, other] = std::ranges::mismatch(lines, again);
  // A node that has nothing gives five lines; what is imported from them has a state (export-format.md §9, N24).
  if (one == lines.end() && (other == again.end() || lines.size() == 5)) return;
  verdict.Broken(kBackupIsFixedPoint, one == lines.end() ? "more lines" : *one);
}

Restored Restore(const std::vector<std::string>& lines, NodeId first, std::uint64_t count) {
  std::map<NodeId, Endpoint> members;
  for (std::uint64_t id = first.value(); id < first.value() + count; ++id)
    members[NodeId(id)] = FirstEndpointOf(NodeId(id));
  return Restore(lines, members);
}

Restored Restore(const std::vector<std::string>& lines, const std::map<NodeId, Endpoint>& members) {
  std::map<NodeId, DiskImage> disks;
  for (const auto& [id, endpoint] : members) disks[id] = ImportLines(lines, {{id, members}}).value();
  return NewClusterOn(std::move(disks));
}

// The log ends with the membership and the members' addresses. Every voter has it, so it counts as committed up to that
// membership.
Restored NewClusterOn(std::map<NodeId, DiskImage> disks) {
  const LogIndex import_point(disks.begin()->second.log.end().value() - disks.size() - 1);
  return DescribeDisks(std::move(disks), import_point, import_point.Next());
}

Restored OldMemberOn(NodeId node, DiskImage disk) { return DescribeDisks({{node, std::move(disk)}}, {}, {}); }

}  // namespace metasrv::sim
