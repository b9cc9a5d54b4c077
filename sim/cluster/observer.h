#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "common/trace.h"
#include "io/sim/sim_network.h"
#include "node/exit.h"
#include "peer.pb.h"
#include "server/platform.h"
#include "server/step.h"
#include "sim/cluster/control.h"
#include "sim/cluster/restore.h"
#include "sim/storage/storage.h"
#include "sm/applied.h"

namespace metasrv::sim {

// The cluster id in the messages that a fault forges.
inline constexpr std::uint64_t kForeignClusterId = 0xF0F0'F0F0'F0F0'F0F1;

// Returns whether `event` reports that its node has become the leader.
[[nodiscard]] inline bool IsElected(const TraceEvent& event) {
  return event.kind == TraceKind::kRoleChanged && static_cast<RoleName>(event.b) == RoleName::kLeader;
}

// Returns whether `reason` says that the node's directory must not be a member of the cluster.
[[nodiscard]] inline bool RejectsDirectory(ExitReason reason) {
  return reason == ExitReason::kCopy || reason == ExitReason::kDirectoryRefused ||
         reason == ExitReason::kForeignCluster || reason == ExitReason::kDiscard;
}

// A summary of the content of a state store.
struct StateSummary {
  LogId last;                 // The last applied entry.
  std::uint64_t row_sum = 0;  // A checksum over all rows.
  bool is_marked = false;     // The state is marked as corrupt (quarantined).
};

// What a starting node has found on its disk.
struct OpenedStores {
  std::uint32_t incarnation = 0;  // The machine's restart count.
  io::LogContents log = {};
  std::optional<StateSummary> state = {};
  // The rows that the node has lost to corruption, or null. `state` is then only an outline, which holds the last
  // applied entry, the membership and the node table.
  const sm::Reader* lost_state = nullptr;
};

// Who has emptied a directory.
enum class Emptying : std::uint8_t {
  kWiped,      // A fault or the operator has.
  kDiscarded,  // The node has given up a cluster that it had bootstrapped.
  kSetAside,   // The node has set its corrupt data aside.
};

// What a gRPC port holds at one moment.
struct PortUsage {
  server::PortName port;
  const net::Intake& intake;
  std::size_t connections = 0;
};

// A write of a client that its node has answered. The times are by the node's clock.
struct EndedWrite {
  std::uint64_t operation = 0;
  Instant began;
  Instant ended;
  const node::Outcome& outcome;
};

// Receives each event of the simulated cluster at the moment it happens. Most events occur inside a node's step, so an
// observer may schedule events, but must not stop a node. An `operation` is the number that a client has given its
// call, or 0.
class ClusterObserver {
 public:
  virtual ~ClusterObserver() = default;

  // --- Directories, while their machines are down. Each event precedes the change. ---
  // The machine gets a log that lists all nodes as members.
  virtual void OnMembersImported(NodeId /*machine*/, const std::vector<Entry>& /*entries*/) {}
  // All machines get their first disks from `restored`.
  virtual void OnRestored(const Restored& /*restored*/) {}
  // The new `machines` get the disks of a cluster that is restored beside the original.
  virtual void OnRestoredBeside(const NodeSet& /*machines*/, const Restored& /*restored*/) {}
  // The empty directory gets a plain import of an export of its own node.
  virtual void OnOwnExportImported(NodeId /*machine*/, const Restored& /*restored*/) {}
  // A machine gets `image`, which the operator has exported from what a disaster has left.
  virtual void OnSalvaged(const DiskImage& /*image*/) {}
  // The empty directory gets an id and a term, but no entry.
  virtual void OnTermLeft(NodeId /*machine*/, Incarnation /*id*/) {}
  // OnEmptying precedes OnEmptied, for observers that need the ground truth about the old directory.
  virtual void OnEmptying(NodeId /*machine*/, Emptying /*how*/) {}
  virtual void OnEmptied(NodeId /*machine*/, Emptying /*how*/) {}
  // The disk returns to earlier content, and keeps its directory id.
  virtual void OnRolledBack(NodeId /*machine*/) {}

  // --- Directories. Each event follows the change. ---
  // The disk that was taken out last is back. It `has_moved` if the machine has another address by now.
  virtual void OnOldDiskReturned(NodeId /*machine*/, bool /*has_moved*/) {}
  virtual void OnMoved(NodeId /*machine*/) {}
  // The new machine `copy` has the content of `original`.
  virtual void OnCopied(NodeId /*original*/, NodeId /*copy*/) {}
  // The new, empty machine belongs to an unrelated cluster: that of `beside`, or one of its own.
  virtual void OnNeighbourAdded(NodeId /*machine*/, std::optional<NodeId> /*beside*/) {}
  // The node has replaced its empty directory by a restore of the archive.
  virtual void OnRestoredItself(NodeId /*machine*/) {}
  // A record of the state has changed without the node's knowledge.
  virtual void OnRecordCorrupted(NodeId /*machine*/) {}

  // --- Processes ---
  virtual void OnLaunched(NodeId /*machine*/, const node::NodeOptions& /*options*/) {}
  // The server begins `step`.
  virtual void OnStep(NodeId /*machine*/, server::Step /*step*/) {}
  virtual void OnOpened(NodeId /*machine*/, const OpenedStores& /*stores*/) {}
  // The node has started. Cluster::Find returns it until the process ends.
  virtual void OnNodeStarted(NodeId /*machine*/) {}
  virtual void OnSignalled(NodeId /*machine*/) {}
  // The server has failed, and begins to stop.
  virtual void OnFailure(NodeId /*machine*/, const node::Exit& /*exit*/) {}
  // The node will do nothing more, although its disk may still complete pending writes. This may be reported twice.
  virtual void OnNodeEnded(NodeId /*machine*/) {}
  // The server has passed its last step, and its process is about to exit.
  virtual void OnExiting(NodeId /*machine*/, const std::optional<node::Exit>& /*failure*/) {}
  virtual void OnLosingPower(NodeId /*machine*/) {}
  // The process is gone. `log` is what its disk keeps.
  virtual void OnDied(NodeId /*machine*/, const io::LogContents& /*log*/) {}
  virtual void OnLogLine(NodeId /*machine*/, std::string_view /*line*/, bool /*is_audit*/) {}
  virtual void OnTrace(NodeId /*machine*/, const TraceEvent& /*event*/) {}

  // --- Stores ---
  virtual void OnDiskStep(NodeId /*machine*/, DiskStep /*step*/) {}
  virtual void OnLogIssued(NodeId /*machine*/, const io::LogBatch& /*batch*/) {}
  virtual void OnLogDurable(NodeId /*machine*/) {}
  // The node is about to learn that a read or a write of its log has failed.
  virtual void OnLogFailed(NodeId /*machine*/) {}
  // The state now ends with the entry `last`, after applying entries or, if `is_installed`, after a snapshot.
  virtual void OnState(NodeId /*machine*/, LogId /*last*/, std::uint64_t /*row_sum*/, bool /*is_installed*/) {}
  virtual void OnApplied(NodeId /*machine*/, const sm::Applied& /*applied*/) {}
  // The node has taken the installed snapshot into use.
  virtual void OnSnapshotAdopted(NodeId /*machine*/) {}

  // --- Traffic between nodes ---
  virtual void OnPacketSent(const io::Packet& /*packet*/) {}
  // Follows OnPacketSent if the packet is a Raft message that no fault has forged.
  virtual void OnMessageSent(const io::Packet& /*packet*/, const pb::PeerMessage& /*message*/) {}
  virtual void OnPacketArrived(const io::Packet& /*packet*/) {}
  // The node is about to learn that `peer` has closed the connection.
  virtual void OnDisconnect(NodeId /*machine*/, NodeId /*peer*/) {}

  // --- Requests of the operator, each under a number of its own. An answer may never come. ---
  virtual void OnControlSent(NodeId /*machine*/, std::uint64_t /*number*/, const ControlRequest& /*request*/) {}
  virtual void OnControlAnswered(std::uint64_t /*number*/, const ControlAnswer& /*answer*/) {}
  // The operator has declared a cluster size, and so asks for the removal of the nodes from that id on.
  virtual void OnSizeDeclared(std::uint64_t /*size*/) {}

  // --- The gRPC ports ---
  virtual void OnConnectionsChanged(NodeId /*machine*/, const PortUsage& /*usage*/) {}
  // `session` has received or produced bytes.
  virtual void OnSessionActive(NodeId /*machine*/, const PortUsage& /*usage*/, const net::ServerSession& /*session*/) {}
  // The port is closed, and its node is destroyed.
  virtual void OnPortClosed(NodeId /*machine*/, const PortUsage& /*usage*/) {}

  // --- Calls of clients ---
  // The client port is about to serve a call of `method` that has an operation number and a single request.
  virtual void OnRequest(NodeId /*machine*/, std::uint64_t /*operation*/, std::string_view /*method*/,
                         std::string_view /*request*/) {}
  virtual void OnCallStarted(NodeId /*machine*/, std::uint64_t /*operation*/, server::CallKind /*kind*/,
                             const PortUsage& /*usage*/) {}
  virtual void OnResponseSent(NodeId /*machine*/, std::size_t /*bytes*/) {}
  virtual void OnWriteEnded(NodeId /*machine*/, const EndedWrite& /*write*/) {}
  // A read is served from `view`. An early view skips entries that may be committed but not yet applied on any node.
  virtual void OnReadServed(NodeId /*machine*/, std::uint64_t /*operation*/, const node::ReadResult& /*view*/) {}
  virtual void OnExportBegan(NodeId /*machine*/, std::uint64_t /*operation*/, bool /*is_confirmed*/) {}
  // Returns an observer for the watch that a client requests, or null. At most one observer may return one.
  [[nodiscard]] virtual std::unique_ptr<server::WatchObserver> ObserveWatch(NodeId /*machine*/,
                                                                            std::uint64_t /*operation*/,
                                                                            const node::WatchSpec& /*spec*/,
                                                                            bool /*has_initial_flush*/) {
    return nullptr;
  }
};

}  // namespace metasrv::sim
