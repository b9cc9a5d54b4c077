#pragma once

#include <cstdint>
#include <optional>

#include "common/trace.h"
#include "consensus/raft.h"
#include "io/clock.h"
#include "io/log_store.h"
#include "io/sim/sim_network.h"
#include "node/client_api.h"
#include "sim/storage/storage.h"
#include "sm/applied.h"

namespace metasrv::sim {

// The interface through which the simulated cluster reports each event to its checkers, at the moment it happens. A
// `NodeId node` identifies a machine. `incarnation` is the machine's restart count.
class NodeObserver {
 public:
  // A summary of the content of a state store.
  struct StateSeen {
    LogId last;                 // The last applied entry.
    std::uint64_t row_sum = 0;  // A checksum over all rows.
    bool is_marked = false;     // The state is marked as corrupt (quarantined).
  };

  virtual ~NodeObserver() = default;

  // --- Starts and ends of processes ---
  // A starting node has opened its disk, which holds `log` and `state`.
  virtual void OnOpened(NodeId node, std::uint32_t incarnation, const io::LogContents& log,
                        const std::optional<StateSeen>& state) = 0;
  // Replaces OnOpened if the node's state `lost` is corrupt. The node then runs on `outline`, which holds only the last
  // applied entry, the membership and the node table.
  virtual void OnOpenedOutline(NodeId node, std::uint32_t incarnation, const io::LogContents& log,
                               const std::optional<StateSeen>& outline, const sm::Reader& lost) = 0;
  // The node has started. `raft` is valid until OnDied, and the machine's `clock` and `device` as long as the world.
  virtual void OnRunning(NodeId /*node*/, const Raft& /*raft*/, const io::Clock& /*clock*/, const Storage& /*device*/) {
  }
  // A machine that is off gets another disk, or an empty one. What the old disk held still counts under the old
  // directory id.
  virtual void OnDiskReplaced(NodeId /*node*/) {}
  // The disk was rolled back to earlier content, and keeps its directory id.
  virtual void OnDiskWentBack(NodeId /*node*/) {}
  // The node has failed and will do nothing more. Its disk may still complete pending writes, so it may hold more than
  // the node knows.
  virtual void OnFailed(NodeId /*node*/) {}
  // The node is about to be destroyed; `log` is what its disk keeps.
  virtual void OnDied(NodeId /*node*/, const io::LogContents& /*log*/) {}

  // --- Actions of a running node ---
  virtual void OnLogIssued(NodeId node, const io::LogBatch& batch) = 0;
  virtual void OnLogDurable(NodeId /*node*/) {}
  // The node is about to be notified that a read or a write of its log has failed.
  virtual void OnLogFailed(NodeId /*node*/) {}
  // The node's state now ends with the entry `last`, after applying entries or, if `installed`, after a snapshot.
  virtual void OnState(NodeId node, LogId last, std::uint64_t row_sum, bool installed) = 0;
  virtual void OnApplied(NodeId /*node*/, const sm::Applied& /*applied*/) {}
  virtual void OnTrace(NodeId /*node*/, const TraceEvent& /*event*/) {}
  // The node has served, as the leader, a client's write that became the entry `index`. The times are by the node's
  // clock.
  virtual void OnWritten(NodeId /*node*/, Instant /*begun*/, Instant /*ended*/, LogIndex /*index*/) {}
  // A read is served from `view`. An early view skips entries that may be committed but not yet applied on any node.
  virtual void OnView(NodeId node, const node::ReadResult& view) = 0;
  // A packet leaves its sender.
  virtual void OnLeave(const io::Packet& packet) = 0;
  virtual void OnArrive(const io::Packet& /*packet*/) {}
  virtual void OnDisconnect(NodeId /*node*/, NodeId /*peer*/) {}
};

}  // namespace metasrv::sim
