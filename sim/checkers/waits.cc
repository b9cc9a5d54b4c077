#include "sim/checkers/waits.h"

#include <array>
#include <utility>

#include "sim/cluster/cluster.h"

namespace metasrv::sim {
namespace {

// What a server waits for in each server::Step.
constexpr std::array kAwaitedInStep = {"its admin port to open",
                                       "its stores to open",
                                       "its recovery",
                                       "its node to start",
                                       "its bootstrap or join",
                                       "its client port to open",
                                       "its registration",
                                       "",
                                       "its leadership transfer",
                                       "its client port to close",
                                       "its last upload to the archive",
                                       "its node to stop",
                                       "its directory to be replaced",
                                       "its raft ports to close",
                                       "its admin ports to close",
                                       "its process to exit"};
static_assert(kAwaitedInStep.size() == std::to_underlying(server::Step::kEnd) + 1);

std::string EntryText(LogIndex index) { return "entry " + std::to_string(index.value()); }

// Each AwaitedBy function describes what the machine waits for, or returns an empty string.

std::string AwaitedByLeader(const RaftStatus& status) {
  if (status.commit_end == EndOf(status.last)) return "";
  std::string silent;
  for (const NodeId voter : status.membership.Voters()) {
    const auto matched = status.replication.find(voter);
    if (matched != status.replication.end() && EndOf(matched->second) > status.commit_end) continue;
    silent += (silent.empty() ? "" : ", ") + Name(voter);
  }
  return "a quorum for " + EntryText(status.commit_end) + ", which these voters have not acknowledged: " + silent;
}

std::string AwaitedByFollower(Cluster& cluster, std::optional<NodeId> leader, const RaftStatus& status) {
  const std::string term = "term " + std::to_string(status.hard_state.term.value());
  if (status.role == RoleName::kCandidate) return "votes in " + term;
  if (!status.leader)
    return "a leader; it is in " + term + ", and its log ends before " + EntryText(EndOf(status.last));
  if (!leader || cluster.NodeOf(*leader) != status.leader)
    return "a message from " + Name(*status.leader) + ", which no longer leads";
  const Raft& lead = cluster.Find(*leader)->raft();
  if (status.last != lead.log().last())
    return EntryText(std::min(status.commit_end, EndOf(status.last))) + " and later ones from " + Name(*leader);
  return status.commit_end < EndOf(status.last) ? "the commit of " + EntryText(status.commit_end) : "";
}

std::string AwaitedByNode(Cluster& cluster, std::optional<NodeId> leader, NodeId machine) {
  const node::NodeStatus status = cluster.Find(machine)->status();
  const RaftStatus& raft = status.raft;
  if (!status.waiting.empty()) return "a place in a cluster: " + status.waiting;
  if (status.installing) return "the installation of a snapshot";
  if (status.quarantined) return "a snapshot that replaces its corrupt state";
  if (raft.durable_end < EndOf(raft.last)) return "the fsync of " + EntryText(raft.durable_end);
  const LogIndex applied_end = cluster.ReadableEnd(machine);
  if (applied_end < raft.commit_end) return "its state machine to apply " + EntryText(applied_end);
  return raft.role == RoleName::kLeader ? AwaitedByLeader(raft) : AwaitedByFollower(cluster, leader, raft);
}

Wait WaitOf(Cluster& cluster, std::optional<NodeId> leader, NodeId machine) {
  const auto step = cluster.StepOf(machine);
  if (!step) return {machine, Name(machine) + " is down"};
  std::string awaited = kAwaitedInStep.at(std::to_underlying(*step));
  if (const std::string of_node = cluster.Running(machine) ? AwaitedByNode(cluster, leader, machine) : "";
      !of_node.empty()) {
    awaited += (awaited.empty() ? "" : ", and for ") + of_node;
  }
  return {machine, Name(machine) + " waits for " + (awaited.empty() ? "nothing" : awaited), !awaited.empty()};
}

}  // namespace

std::vector<Wait> WaitsIn(Cluster& cluster, std::optional<NodeId> leader) {
  std::vector<Wait> waits;
  for (const NodeId machine : cluster.ids()) waits.push_back(WaitOf(cluster, leader, machine));
  return waits;
}

}  // namespace metasrv::sim
