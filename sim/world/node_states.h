#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "consensus/raft.h"

namespace metasrv::io {
class World;
}

namespace metasrv::sim {

class Cluster;

// What people see of a running node. Each `_end` is a number of entries.
struct NodeState {
  RoleName role{};
  Term term;
  std::optional<NodeId> voted_for;
  std::optional<NodeId> leader;
  LogIndex purged_end;
  LogIndex log_end;
  LogIndex synced_end;  // of the log that a power cut leaves
  LogIndex commit_end;
  LogIndex applied_end;
  LogIndex flushed_end;  // of the state that a power cut leaves
  std::string members;   // on which it counts

  friend bool operator==(const NodeState&, const NodeState&) = default;
};

// How an event has left a node.
struct StateChange {
  Instant when;
  std::uint64_t event = 0;
  NodeId node;
  std::optional<NodeState> state;  // none: the node is down
};

// The states of all nodes over a run, as the nodes and their disks have them.
class NodeStates {
 public:
  // Notes each node that has changed since the last call. Changes nothing in the run.
  void Look(const io::World& world, Cluster& cluster);
  // Oldest first.
  [[nodiscard]] const std::vector<StateChange>& changes() const { return changes_; }

 private:
  std::map<NodeId, std::optional<NodeState>> present_;
  std::vector<StateChange> changes_;
};

}  // namespace metasrv::sim
