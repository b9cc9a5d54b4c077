#include "sim/runs/node_states.h"

#include <utility>

#include "common/join.h"
#include "sim/cluster/cluster.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

std::string IdsText(const NodeSet& nodes) { return JoinIds(nodes, " "); }

// Formats a membership, for example as "1 2 3 and 1 3, learning: 4".
std::string Text(const Membership& membership) {
  const std::string text = JoinTexts(membership.configs, " and ", IdsText);
  const NodeSet learners = membership.Learners();
  return learners.empty() ? text : text + ", learning: " + IdsText(learners);
}

std::optional<NodeState> StateOf(Cluster& cluster, NodeId id) {
  if (!cluster.Running(id)) return std::nullopt;
  const RaftStatus status = cluster.Find(id)->raft().status();
  const Storage& disk = cluster.storage(id);
  return NodeState{.role = status.role,
                   .term = status.hard_state.term,
                   .voted_for = status.hard_state.voted_for,
                   .leader = status.leader,
                   .purged_end = EndOf(status.purged),
                   .log_end = EndOf(status.last),
                   .synced_end = disk.DurableLog().end(),
                   .commit_end = status.commit_end,
                   .applied_end = cluster.ReadableEnd(id),
                   .flushed_end = EndOf(sm::ReadLastApplied(disk.DurableState())),
                   .members = Text(status.membership)};
}

}  // namespace

void NodeStates::RecordChanges(const io::World& world, Cluster& cluster) {
  for (const NodeId id : cluster.nodes()) {
    std::optional<NodeState> state = StateOf(cluster, id);
    if (latest_[id] == state) continue;
    latest_[id] = state;
    changes_.push_back({world.now(), world.event_count(), id, std::move(state)});
  }
}

}  // namespace metasrv::sim
