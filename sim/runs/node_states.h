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

// The state of a running node, as the HTML page shows it. Each `_end` field is a number of entries.
struct NodeState {
  RoleName role{};
  Term term;
  std::optional<NodeId> voted_for;
  std::optional<NodeId> leader;
  LogIndex purged_end;
  LogIndex log_end;
  LogIndex synced_end;  // the end of the log that would survive a power cut
  LogIndex commit_end;
  LogIndex applied_end;
  LogIndex flushed_end;  // the applied entries that would survive a power cut
  std::string members;   // the node's current membership, as text

  friend bool operator==(const NodeState&, const NodeState&) = default;
};

// The state of a node after an event that has changed it.
struct StateChange {
  Instant when;
  std::uint64_t event = 0;
  NodeId node;
  std::optional<NodeState> state;  // nullopt if the node is down
};

// Records how the state of every node changes during a run, for the HTML page.
class NodeStates {
 public:
  // Records each node whose state has changed since the last call. Does not affect the run.
  void RecordChanges(const io::World& world, Cluster& cluster);
  // Returns the changes, oldest first.
  [[nodiscard]] const std::vector<StateChange>& changes() const { return changes_; }

 private:
  std::map<NodeId, std::optional<NodeState>> latest_;
  std::vector<StateChange> changes_;
};

}  // namespace metasrv::sim
