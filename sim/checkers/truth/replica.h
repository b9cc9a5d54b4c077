#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "consensus/raft.h"
#include "io/clock.h"
#include "sim/checkers/invariants/node_view.h"
#include "sim/checkers/truth/disk_ledger.h"
#include "sim/storage/storage.h"

namespace metasrv::sim {

// What is known about one machine within one history. A copy runs on a machine of its own, under the node id of its
// original.
struct Replica {
  // Requires: the node runs.
  [[nodiscard]] const RaftCore& core() const { return raft->core(); }
  [[nodiscard]] NodeView View() const;

  NodeId machine;
  NodeId id;
  std::uint32_t incarnation = 0;
  const Raft* raft = nullptr;  // This is null unless the node runs.
  const io::Clock* clock = nullptr;
  const Storage* storage = nullptr;
  LogIndex applied_end;
  std::int64_t open_calls = 0;  // The calls of other nodes that this process has yet to answer.

  DiskLedger disk;
  Incarnation disk_id;                               // The directory id of `disk`, or 0 while it is empty.
  Incarnation inherited_id;                          // A copy has this directory id from its original.
  std::map<Incarnation, DiskLedger> old_disks = {};  // The disks that were taken out.
  std::optional<LogId> own_fork;                     // The entry with which this process has forked.

  // The node's Raft state after the last event that has touched it.
  Membership membership = {};
  std::optional<LogId> membership_id;
  std::optional<Term> leads;
  LogIndex commit_end;

  bool is_corrupt = false;        // Rows have changed without the node's knowledge, and no snapshot has replaced them.
  bool has_corrupt_view = false;  // A scrub or a checkpoint may still see rows that were corrupt, and are overwritten.
  std::vector<std::pair<LogIndex, LogIndex>> corrupt_spans = {};  // Inclusive ranges of `applied_end`.
  std::optional<std::uint32_t> quarantined_in;                    // The incarnation that has noticed.
};

// How one event of the world has changed a running node.
struct ReplicaStep {
  [[nodiscard]] bool is_elected() const { return replica.leads && has_new_role; }

  const Replica& replica;
  NodeView view;
  const Membership& earlier_membership;
  bool has_new_membership = false;
  bool has_new_role = false;  // The node has begun or ceased to lead a term.
};

}  // namespace metasrv::sim
