#include "sim/cluster/restore.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "backup/export/exporter.h"
#include "backup/import/import.h"
#include "backup/import/recluster.h"
#include "common/check.h"
#include "sim/cluster/cluster.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

using Lines = std::vector<std::string>;

Lines Produce(backup::Source source) { return std::ranges::to<Lines>(backup::ExportLines(std::move(source))); }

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
