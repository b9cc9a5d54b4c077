#include "sim/checkers/consensus/read_checker.h"

#include <variant>

#include "consensus/core.h"

namespace metasrv::sim {
namespace {

// Returns whether the node may send the confirmation of a read. Besides a leader, that is a node which has just stepped
// down: the response that confirmed the read may also have ended the leadership before the confirmation is sent.
bool MayConfirmReads(const RaftCore& core) {
  return std::holds_alternative<Leader>(core.role()) || !core.membership().current().IsVoter(core.options().id) ||
         core.quarantined() || core.space() == SpaceLevel::kCritical;
}

}  // namespace

void ReadChecker::OnServedByLeader(NodeId machine, const Arrival& arrival) {
  const Replica& replica = *replicas_.Find(machine);
  const bool is_settled = replica.raft != nullptr && replica.leads && settled_since_[machine] < arrival.moment;
  if (!is_settled || replica.membership_id != replica.raft->membership_id()) return;
  rounds_.OnServed(machine, replica.id, arrival.moment, replica.membership);
}

void ReadChecker::OnTrace(const Replica& replica, const TraceEvent& event) {
  if (event.kind == TraceKind::kForcedSingleVoter) time_.OnVoterLost();
  if (event.kind != TraceKind::kLeaseRead) return;
  probes_.Hit(Probe::k_lease_read);
  time_.OnLeaseRead();
  if (replica.core().LeaseIsForfeit())
    verdict_.Broken(kLeasesEndFirst,
                    Name(replica.id) + " serves a read under its lease after it let another node campaign");
  rounds_.OnLeaseRead(replica.machine, replica.id, world_.now(), replica.core().membership().current());
}

void ReadChecker::OnMessageSent(const Replica& sender, NodeId to, const pb::PeerMessage& message) {
  rounds_.OnSend({sender.machine, to}, message, world_.now());
  if (message.read_index_response().has_end() && !MayConfirmReads(sender.core()))
    verdict_.Broken(kReadsWaitForTheirRound, Name(sender.machine) + " confirms a read, and does not lead");
}

void ReadChecker::OnStep(const ReplicaStep& step) {
  if (step.has_new_membership || step.has_new_role) settled_since_[step.view.machine] = rounds_.now();
  if (step.is_elected()) time_.OnElection();
}

}  // namespace metasrv::sim
