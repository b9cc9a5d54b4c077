#include "server/health/readiness.h"

namespace metasrv::server {
namespace {

const char* PhaseText(Phase phase) {
  switch (phase) {
    case Phase::kOpening: return "opening the data directory";
    case Phase::kConvertingUpstreamData: return "converting the data of databend-meta";
    case Phase::kConvertingLog: return "converting the raft log of an earlier version";
    case Phase::kRecovering: return "reading the log and the state";
    case Phase::kJoining: return "waiting for a leader, to join or to register";
    case Phase::kServing: return "serving";
    case Phase::kDiscarding: return "discarding its empty cluster, to join the cluster that has this node as a member";
    case Phase::kStopping: return "stopping";
  }
  return "";
}

}  // namespace

std::string Describe(Phase phase) { return std::string("the process is ") + PhaseText(phase); }

FailedChecks CheckPhase(Phase phase) {
  if (phase == Phase::kServing) return {};
  return {{phase == Phase::kStopping ? "running" : "started", Describe(phase)}};
}

FailedChecks ChecksOf(const pb::MemberReport& member) {
  using enum Limitation;
  const Abilities abilities = report::AbilitiesOf(member);
  FailedChecks failed;
  const auto check = [&](Limitation limitation, const char* name, const std::string& reason) {
    if (abilities.Has(limitation)) failed.emplace_back(name, reason);
  };
  check(kStarting, "started", Describe(Phase::kJoining));
  check(kStopping, "running", Describe(Phase::kStopping));
  check(kNotMember, "member", member.waiting());
  check(kDiskFull, "space", member.shortage());
  check(kDiskStalled, "disk", "the disk has not completed a write for ten seconds");
  check(kWriteHangs, "disk", "a write to the log has not completed within the election timeout");
  check(kFilesLost, "files", member.file_error());
  check(kQuarantined, "state", "the state is corrupt and quarantined until a snapshot replaces it");
  check(kInstalling, "caught_up", "the node is installing a snapshot");
  check(kReadFailed, "read", ReadErrorText(member.read()));
  check(kNotProbed, "read", "no linearizable read has ended lately");
  if (!member.installing() && member.applied() < member.committed())
    check(kReadFailed, "caught_up", DescribeLag(member));
  return failed;
}

const char* ReadErrorText(pb::ReadOutcome outcome) {
  switch (outcome) {
    case pb::READ_LEADER_UNKNOWN: return "this node knows no leader";
    case pb::READ_UNCONFIRMED: return "no leader confirms a linearizable read";
    case pb::READ_BUSY: return "too many reads are waiting";
    case pb::READ_STOPPED: return "the node has stopped";
    case pb::READ_TIMED_OUT:
      return "a linearizable read did not complete within 750 ms: no quorum answers, or this node lags";
    default: return "";
  }
}

std::string DescribeLag(const pb::MemberReport& member) {
  return std::to_string(member.committed() - member.applied()) + " committed entries are not applied yet";
}

}  // namespace metasrv::server
