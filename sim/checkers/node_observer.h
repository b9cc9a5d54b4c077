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

// What a cluster tells its checkers, at the moment it happens. A `NodeId node` names a machine.
class NodeObserver {
 public:
  // What a state store stands for.
  struct StateSeen {
    LogId last;
    std::uint64_t row_sum = 0;
    bool is_marked = false;  // as wrong
  };

  virtual ~NodeObserver() = default;

  // --- Lives ---
  // A node opens its disk, which holds this.
  virtual void OnOpened(NodeId node, std::uint32_t incarnation, const io::LogContents& log,
                        const std::optional<StateSeen>& state) = 0;
  // Instead of OnOpened: the node runs on `outline`, in the place of the corrupt state `lost`.
  virtual void OnOpenedOutline(NodeId node, std::uint32_t incarnation, const io::LogContents& log,
                               const std::optional<StateSeen>& outline, const sm::Reader& lost) = 0;
  // `raft` lives until OnDied, and the machine's `clock` and `device` as long as the world.
  virtual void OnRunning(NodeId /*node*/, const Raft& /*raft*/, const io::Clock& /*clock*/, const Storage& /*device*/) {
  }
  // Another disk, or an empty one, is put into a machine that is off. What the old one held counts under its name
  // still.
  virtual void OnDiskReplaced(NodeId /*node*/) {}
  // The disk has forgotten something that it held, and goes on under its name.
  virtual void OnDiskWentBack(NodeId /*node*/) {}
  // The node will do nothing more. Its disk may still end what it had begun, beyond what the node believes.
  virtual void OnFailed(NodeId /*node*/) {}
  // The node is about to be destroyed; `log` is what its disk keeps.
  virtual void OnDied(NodeId /*node*/, const io::LogContents& /*log*/) {}

  // --- What a node does ---
  virtual void OnLogIssued(NodeId node, const io::LogBatch& batch) = 0;
  virtual void OnLogDurable(NodeId /*node*/) {}
  // The node is about to hear that a read or a write of its log has failed.
  virtual void OnLogFailed(NodeId /*node*/) {}
  virtual void OnState(NodeId node, LogId last, std::uint64_t row_sum, bool installed) = 0;
  virtual void OnApplied(NodeId /*node*/, const sm::Applied& /*applied*/) {}
  virtual void OnTrace(NodeId /*node*/, const TraceEvent& /*event*/) {}
  // The node led, and wrote the entry at `index` itself. The moments are by its own clock.
  virtual void OnWritten(NodeId /*node*/, Instant /*begun*/, Instant /*ended*/, LogIndex /*index*/) {}
  // A read gets `view`. An early one has passed entries that may be committed and applied nowhere yet.
  virtual void OnView(NodeId node, const node::ReadResult& view) = 0;
  virtual void OnLeave(const io::Packet& packet) = 0;
  virtual void OnArrive(const io::Packet& /*packet*/) {}
  virtual void OnDisconnect(NodeId /*node*/, NodeId /*peer*/) {}
};

}  // namespace metasrv::sim
