// Checks that only a corrupt state is quarantined, and that only a corrupt sender spoils a snapshot.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/checkers/consensus/consensus_checkers.h"

namespace metasrv::sim {
namespace {

constexpr Property kSnapshotsArriveWhole = {
    "snapshots arrive whole", "What was collected of a snapshot, in however many attempts, is what its sender pinned.",
    "docs/decisions/0017"};

class CorruptionChecker final : public ConsensusChecker {
 public:
  using ConsensusChecker::ConsensusChecker;

  void OnTrace(const Replica& replica, const TraceEvent& event) override {
    switch (event.kind) {
      case TraceKind::kQuarantined: return OnQuarantined(replica, event.b != 0);
      case TraceKind::kResynced: return probes_.Hit(Probe::k_resynced);
      case TraceKind::kSnapshotReceiveResumed: return OnResumed(replica, NodeId(event.a));
      case TraceKind::kSnapshotDamaged: return OnSnapshotCorrupt(replica, NodeId(event.a), event.b);
      default: return;
    }
  }

  void OnMessageSent(const Replica& sender, NodeId /*to*/, const pb::PeerMessage& message) override {
    if (message.snapshot_ack().next() == 0) return;
    transfers_[sender.machine].incarnation = sender.incarnation;
    transfers_[sender.machine].sender = NodeId(message.to());
  }

 private:
  // The snapshot that one machine receives.
  struct Transfer {
    std::uint32_t incarnation = 0;        // The process that has acknowledged the last chunk.
    std::optional<NodeId> sender;         // The node that has sent that chunk.
    std::vector<NodeId> earlier_senders;  // The nodes whose transfers another sender has resumed.
  };

  void OnQuarantined(const Replica& replica, bool is_after_restart) {
    probes_.Hit(Probe::k_quarantined);
    if (is_after_restart) probes_.Hit(Probe::k_quarantine_survived_restart);
    if (replica.leads) probes_.Hit(Probe::k_quarantined_leader);
    if (!replica.is_corrupt && !replica.has_corrupt_view) verdict_.Broken(kNoFalseQuarantine, Name(replica.machine));
  }

  void OnResumed(const Replica& replica, NodeId sender) {
    Transfer& transfer = transfers_[replica.machine];
    if (!transfer.sender) return;
    if (transfer.incarnation != replica.incarnation) probes_.Hit(Probe::k_snapshot_resumed_after_restart);
    if (transfer.sender == sender) return;
    probes_.Hit(Probe::k_snapshot_resumed_from_other);
    transfer.earlier_senders.push_back(*transfer.sender);
  }

  // A resumed transfer keeps the values of its earlier senders, and only the final state hash covers them.
  void OnSnapshotCorrupt(const Replica& replica, NodeId sender, std::uint64_t chunks) {
    std::vector<NodeId> senders = std::exchange(transfers_[replica.machine].earlier_senders, {});
    senders.push_back(sender);
    if (std::ranges::any_of(senders, [this](NodeId id) { return replicas_.WasCorrupt(id); }))
      return probes_.Hit(Probe::k_snapshot_doubted);
    verdict_.Broken(kSnapshotsArriveWhole, Name(replica.machine) + " got " + std::to_string(chunks) + " chunks from " +
                                               Name(sender) + " that are not what was announced");
  }

  std::map<NodeId, Transfer> transfers_;  // By the receiving machine.
};

}  // namespace

std::unique_ptr<ConsensusChecker> MakeCorruptionChecker(const ConsensusChecker::Context& context) {
  return std::make_unique<CorruptionChecker>(context);
}

}  // namespace metasrv::sim
