#include "sim/checkers/process/trace_probes.h"

#include "consensus/lease.h"
#include "consensus/raft.h"
#include "sim/checkers/process/leadership_probes.h"

namespace metasrv::sim {
namespace {

void CountSpace(SpaceLevel level, Probes& probes) {
  switch (level) {
    case SpaceLevel::kEnough: return probes.Hit(Probe::k_space_again);
    case SpaceLevel::kLow: return probes.Hit(Probe::k_space_low);
    case SpaceLevel::kCritical: return probes.Hit(Probe::k_space_critical);
  }
}

}  // namespace

void CountTraceEvent(const TraceEvent& event, Probes& probes) {
  switch (event.kind) {
    case TraceKind::kVoteGranted: probes.Hit(Probe::k_votes_granted); break;
    case TraceKind::kLogTruncated: probes.Hit(Probe::k_log_truncated); break;
    case TraceKind::kLogPurged: probes.Hit(Probe::k_log_purged); break;
    case TraceKind::kProposalRefused: probes.Hit(Probe::k_proposal_refused); break;
    case TraceKind::kGrowthRefused: probes.Hit(Probe::k_growth_refused); break;
    case TraceKind::kReliefPassed: probes.Hit(Probe::k_relief_passed); break;
    case TraceKind::kDiskSpace: CountSpace(static_cast<SpaceLevel>(event.a), probes); break;
    case TraceKind::kLoadedForPeer: probes.Hit(Probe::k_loaded_for_peer); break;
    case TraceKind::kLoadedToApply: probes.Hit(Probe::k_loaded_to_apply); break;
    case TraceKind::kLoadOvertaken: probes.Hit(event.b == 1 ? Probe::k_load_purged : Probe::k_load_replaced); break;
    case TraceKind::kSnapshotSendEnded: probes.Hit(Probe::k_snapshot_sent, event.b); break;
    case TraceKind::kSnapshotInstalled: probes.Hit(Probe::k_snapshot_installed); break;
    case TraceKind::kSnapshotSendQueued: probes.Hit(Probe::k_snapshot_queued); break;
    case TraceKind::kSnapshotResumed: probes.Hit(Probe::k_snapshot_resumed); break;
    case TraceKind::kSnapshotRestarted: probes.Hit(Probe::k_snapshot_restarted); break;
    case TraceKind::kSnapshotChunkDamaged: probes.Hit(Probe::k_snapshot_chunk_damaged); break;
    case TraceKind::kDivergenceSeen: probes.Hit(Probe::k_divergence_seen); break;
    case TraceKind::kStateScrubbed: probes.Hit(Probe::k_state_scrubbed); break;
    case TraceKind::kLeaseMissed: probes.Hit(Probe::k_lease_missed); break;
    case TraceKind::kLeaseDropped:
      if (static_cast<LeaseEnd>(event.a) == LeaseEnd::kClockJump) probes.Hit(Probe::k_lease_dropped_by_clock);
      if (static_cast<LeaseEnd>(event.a) == LeaseEnd::kTransfer) probes.Hit(Probe::k_lease_dropped_by_transfer);
      break;
    case TraceKind::kVoteRefusedAfterStart: probes.Hit(Probe::k_vote_refused_after_start); break;
    case TraceKind::kMembershipDone: probes.Hit(Probe::k_membership_done); break;
    case TraceKind::kWipedVoterRefused: probes.Hit(Probe::k_vote_refused_by_disk); break;
    case TraceKind::kDiskLied: probes.Hit(Probe::k_disk_lied); break;
    case TraceKind::kForeignDisk: probes.Hit(Probe::k_answer_of_other_disk); break;
    case TraceKind::kDisksRecorded: probes.Hit(Probe::k_disks_recorded); break;
    case TraceKind::kDiskReplaced: probes.Hit(Probe::k_disk_replaced_in_pair); break;
    case TraceKind::kForeignCluster: probes.Hit(Probe::k_foreign_cluster); break;
    case TraceKind::kChangeQueued: probes.Hit(Probe::k_change_queued); break;
    case TraceKind::kPromoted: probes.Hit(Probe::k_promoted_lagging, event.b > 0 ? 1 : 0); break;
    case TraceKind::kJointLeft: probes.Hit(Probe::k_joint_left_by_other, event.b); break;
    case TraceKind::kLeaderRemoved: probes.Hit(Probe::k_leader_removed_itself); break;
    case TraceKind::kFarewellEnded:
      probes.Hit(event.b > 0 ? Probe::k_removed_was_told : Probe::k_removed_was_not_told);
      break;
    default: CountLeadershipEvent(event, probes); break;
  }
}

}  // namespace metasrv::sim
