#include "node/startup/messages.h"

#include "common/join.h"
#include "common/remedy_action.h"
#include "common/units.h"
#include "consensus/quorum.h"
#include "node/describe.h"
#include "node/startup/identity_guard.h"

namespace metasrv::node {
namespace {

std::string DescribeSelf(const NodeOptions& options) {
  return "{id=" + std::to_string(options.raft.id.value()) + " raft=" + ToString(options.raft_advertise) +
         " grpc=" + options.grpc_advertise.value_or("") + "}";
}

using lifecycle::Failure;
using lifecycle::Note;
using lifecycle::Wait;

std::string NameOf(const NodeOptions& options) { return "node " + std::to_string(options.raft.id.value()); }

Lines DescribeSkippedJoin(const Situation& situation) {
  const NodeOptions& options = situation.options;
  const std::string reason = options.join.empty() ? "--join is empty" : NameOf(options) + " already in cluster";
  Lines lines{.info = {"skip joining, because: " + reason, "Join result: Did not join: " + reason}};
  // A node that has just bootstrapped the cluster is alone until the nodes of its `join` have joined it.
  const bool is_alone = situation.view.raft.membership().nodes == NodeSet{options.raft.id};
  if (!options.join.empty() && is_alone && !situation.began_empty) {
    lines.terminal = {
        "Warning: `join` is not heeded: `raft_dir` holds a cluster whose only member is this node. To join another "
        "one, stop the node and move its df_meta away"};
  }
  return lines;
}

Lines DescribeRegistration(const Situation& situation) {
  const RaftStatus status = situation.view.raft.status();
  return {.terminal = {"Leader Id: " + std::to_string(status.leader.value_or(status.id).value()),
                       "    Metrics: " + DescribeMetrics(status, situation.last_applied), "",
                       "Register this node: " + DescribeSelf(situation.options), ""}};
}

Lines DescribeFork(const Situation& situation) {
  const Membership& membership = situation.view.raft.membership();
  std::string text = "a majority of the voters has moved: their directories continue as a new cluster, with id " +
                     std::to_string(membership.identity.cluster.value()) + ", " + ToString(membership) +
                     " and all their data. A member that has not moved joins it only after `databend-metactl "
                     "confirm-move`";
  return {.terminal = {"Warning: " + text}, .warnings = {text}};
}

Explanation ExplainCopy(const NodeOptions& options, const Endpoint& there) {
  if (there.host.empty()) {
    return {"the leader hears another process as " + NameOf(options) + ", and this one at " +
                ToString(options.raft_advertise) +
                " has a copy of its data directory: two processes can not be one node",
            {Remedy::Action::kStopDuplicate}};
  }
  if (there == options.raft_advertise) {
    return {"another process runs as " + NameOf(options) + " at " + ToString(there) +
                ", where this one says that it is reached: this one has a copy of the other's data directory, or the "
                "name leads to the wrong machine",
            {Remedy::Action::kStopDuplicate}};
  }
  return {NameOf(options) + " runs at " + ToString(there) + ", and this process at " +
              ToString(options.raft_advertise) + " has a copy of its data directory: two processes can not be one node",
          {Remedy::Action::kStopOriginal, there, options.raft.id}};
}

Explanation ExplainForeignLeader(const NodeOptions& options, const std::string& foreign_leader,
                                 const Endpoint& address) {
  return {NameOf(options) + " belongs to another cluster than " + foreign_leader + ", which has it as a member",
          {Remedy::Action::kRestoreLikeOthers, address}};
}

Explanation ExplainRemoval(const NodeOptions& options) {
  return {NameOf(options) + " was removed from its cluster", {Remedy::Action::kRejoin}};
}

Explanation ExplainSilence(const Situation& situation) {
  const lifecycle::View& view = situation.view;
  const Membership& membership = view.raft.membership();
  if (membership.configs.empty()) return {"No member has sent its log to this node yet"};
  const auto answers = [&](NodeId id) { return id == situation.options.raft.id || Contains(situation.answering, id); };
  // Silence proves no removal. A removed node asks the leader, and gets that verdict from it.
  if (HasQuorum(membership, answers))
    return {"A majority of the voters answers, but this node hears from no leader", {Remedy::Action::kAwaitElection}};
  std::vector<std::string> silent;
  for (const NodeId id : membership.Voters()) {
    if (answers(id)) continue;
    const bool is_known = view.addresses.contains(id);
    silent.push_back(std::to_string(id.value()) + " at " +
                     (is_known ? ToString(view.addresses.at(id)) : "an unknown address"));
  }
  return {"A leader needs a majority of the voters, and these do not answer: " + JoinTexts(silent, ", "),
          {Remedy::Action::kStartSilentVoters}};
}

Explanation ExplainTimeout(const Failure& failure, const Situation& situation) {
  const NodeOptions& options = situation.options;
  if (!failure.errors.empty()) return {failure.errors.back()};
  if (!failure.peer.host.empty()) {
    return {NameOf(options) + " was at " + ToString(failure.peer) + " and is started at " +
                ToString(options.raft_advertise) + ", and no other member has answered for " +
                UpstreamDurationText(options.wait_leader_timeout.millis()),
            {Remedy::Action::kStartOrNameMovedVoters}};
  }
  const bool has_cause = failure.wait.reason != Wait::Reason::kNone;
  const Explanation silence = has_cause ? Explain(failure.wait, options) : ExplainSilence(situation);
  return {"timeout after " + UpstreamDurationText(options.wait_leader_timeout.millis()) +
              " when receive an active leader latest: " +
              DescribeMetrics(situation.view.raft.status(), situation.last_applied) + ". " + silence.cause,
          silence.remedy};
}

std::string DescribeLostDirectory(const NodeOptions& options, const Endpoint& member) {
  return NameOf(options) + " has begun a cluster of its own on an empty directory, but the cluster of " +
         ToString(member) + " has it as a member with other data, whose volume may not be mounted. This " +
         "directory has only what clients have written to it since";
}

Explanation ExplainVerdict(const NodeOptions& options) {
  return {options.repair.verdict +
              ". It does not vote or serve while df_meta/DIVERGED exists, and removes that file "
              "once the other voters show that their history has ended",
          {Remedy::Action::kExportDirectory}};
}

Explanation ExplainFailedJoin(const Failure& failure, const NodeOptions& options) {
  std::vector<std::string> asked;
  for (const Endpoint& address : options.join) asked.push_back(ToString(address));
  std::vector<std::string> errors = failure.errors;
  const Explanation wait = Explain(Wait{failure.wait.reason, failure.wait.peer}, options);
  if (!wait.cause.empty()) errors.push_back(wait.cause);
  return {"fail to join node-" + std::to_string(options.raft.id.value()) + " to cluster via [" +
              JoinTexts(asked, ", ") +
              "], errors: " + (errors.empty() ? "no member that answers has a leader" : JoinTexts(errors, "; ")),
          wait.remedy};
}

Explanation ExplainFailure(const Failure& failure, const Situation& situation) {
  const NodeOptions& options = situation.options;
  switch (failure.reason) {
    case ExitReason::kCopy: return ExplainCopy(options, failure.peer);
    case ExitReason::kDirectoryRefused:
      return {DescribeRefusedDisk(options.raft.id), {Remedy::Action::kMoveDataAwayAndJoin}};
    case ExitReason::kContradicted:
      return {failure.peer.host.empty() ? options.repair.verdict : DescribeLostDirectory(options, failure.peer),
              {Remedy::Action::kExportDirectory}};
    case ExitReason::kRemoved: return ExplainRemoval(options);
    case ExitReason::kForeignCluster: return ExplainForeignLeader(options, situation.foreign_leader, failure.peer);
    case ExitReason::kJoinFailed: return ExplainFailedJoin(failure, options);
    case ExitReason::kArchiveHasData:
      return {NameOf(options) + " is empty, and " + failure.errors.back(), failure.wait.remedy};
    case ExitReason::kRestore: return {"every voter of the archive's cluster is empty; " + failure.errors.back()};
    case ExitReason::kSetAside:
      return {"the cluster of " + ToString(failure.peer) + " has every committed entry without " + NameOf(options) +
              ". The node sets its corrupt directory aside, and refills an empty one"};
    case ExitReason::kReopen:
      return {situation.view.raft.quarantined()
                  ? "no leader can send a state, so the node tries its own again"
                  : "the node has fetched the leader's state, which replaces the corrupt one"};
    case ExitReason::kDiscard:
      return {"the cluster of " + ToString(failure.peer) + " has " + NameOf(options) + " as a member" +
              (StartedEmpty(situation.view.raft.incarnation())
                   ? ". The cluster that this node began holds no data, so the node discards it and joins that one"
                   : ", and has all data of the export that it was restored from. The node refills from that cluster")};
    default: return ExplainTimeout(failure, situation);
  }
}

}  // namespace

Explanation Explain(const Wait& wait, const NodeOptions& options) {
  using enum Remedy::Action;
  const std::string name = NameOf(options);
  const std::string peer = ToString(wait.peer);
  const std::string detail = wait.detail.empty() ? "" : " (" + wait.detail + ")";
  const std::string moved = name + " has moved from " + peer;
  const std::string fork = "a majority of the voters has moved, and continues as a new cluster at " + peer;
  switch (wait.reason) {
    case Wait::Reason::kNone: return {};
    case Wait::Reason::kJoin: return {name + " is joining its cluster" + detail};
    case Wait::Reason::kNoLeader:
      return {name + " is joining its cluster, and finds no member with a leader" + detail, {kStartOrNameMembers}};
    case Wait::Reason::kExchange: return {moved + ", and waits for the leader to count it here" + detail};
    case Wait::Reason::kSeekingQuorum:
      return {moved + ", and looks for a leader or for a majority that has moved too", {kStartOrNameMovedVoters}};
    case Wait::Reason::kNoQuorum:
      return {moved + ", and the members that answer have no quorum without it", {kConfirmMove, wait.peer}};
    case Wait::Reason::kPledgeHolderSilent:
      return {moved + ", and the moved voter that was to lead the new cluster does not answer",
              {kConfirmPledge, wait.peer}};
    case Wait::Reason::kLeftBehind: return {fork + "; " + name + " has not moved", {kConfirmFork, wait.peer}};
    case Wait::Reason::kSurvivor:
      return {name + " was restored from an export, and the member at " + peer + " has newer data, but no quorum",
              {kStartSurvivors}};
    case Wait::Reason::kNotCounted:
      if (wait.peer == options.raft_advertise) return {DescribeRefusedDisk(options.raft.id), {kMoveDataAwayAndJoin}};
      return {"the cluster has " + name + " as a voter at " + peer + ", with another directory",
              {kReturnToAddress, wait.peer}};
    case Wait::Reason::kOtherCluster:
      return {name + " has no leader, and the node at " + peer + " belongs to another cluster",
              {kBackUpOrCorrectJoin, wait.peer}};
    case Wait::Reason::kForeignLeader: return ExplainForeignLeader(options, "the node at " + peer, wait.peer);
    case Wait::Reason::kCorruptPeer:
      return {"the node at " + peer + " has corrupt data of a cluster, and its log names the remedy",
              {kStartOrNameMembers}};
    case Wait::Reason::kSilentPeer:
      return {name + " is empty, and waits to learn whether a cluster exists: " + peer + " does not answer" + detail,
              {kStartMember}};
    case Wait::Reason::kArchive: return {name + " is empty, and does not begin a cluster yet" + detail, wait.remedy};
    case Wait::Reason::kFormerVoter:
      return {name + " is empty, and restores the archive once every voter of its cluster is. The one at " + peer +
                  " does not answer, or has data",
              {kStartFormerVoter, wait.peer}};
    case Wait::Reason::kCorrupt:
      return {name + " has corrupt data, and no quorum of voters is there to repair it. The files stay in place",
              {kStartVotersOrSalvage}};
    case Wait::Reason::kDiverged:
      if (wait.peer.host.empty()) return ExplainVerdict(options);
      return {name + " has no leader, and the node at " + peer + " has another history, so neither votes for the other",
              {kStartVoters}};
    case Wait::Reason::kRemoved: return ExplainRemoval(options);
    case Wait::Reason::kDivergedFromFork: break;
  }
  return {fork + ", which lacks entries of this directory: it was made of older copies", {kStartOriginals, wait.peer}};
}

Lines Describe(const Note& note, const Situation& situation) {
  const NodeOptions& options = situation.options;
  const std::string peer = ToString(note.peer);
  switch (note.kind) {
    case Note::Kind::kClaimed:
      return {
          .warnings = {"`single` is overruled: the cluster of " + peer + " has " + NameOf(options) + " as a member"}};
    case Note::Kind::kMoved:
      return {.info = {NameOf(options) + " was at " + peer + " and is started at " + ToString(options.raft_advertise) +
                       ": its directory has a new id, which does not count yet"}};
    case Note::Kind::kPledged: return {.info = {"this directory pledges to the moved voter at " + peer}};
    case Note::Kind::kForked: return DescribeFork(situation);
    case Note::Kind::kFollows:
      return {.warnings = {"this directory joins the cluster of " + peer +
                           ", which continues under a new cluster id because a majority of the voters has moved"}};
    case Note::Kind::kVerdictEnded:
      return {.warnings = {"no quorum has another history any more, so the node takes part again. The verdict was: " +
                           options.repair.verdict}};
    case Note::Kind::kSkipsJoin: return DescribeSkippedJoin(situation);
    case Note::Kind::kJoined: return {.info = {"Join result: Ok(())"}};
    case Note::Kind::kAwaitsLeader:
      return {.terminal = {"Wait for " + UpstreamDurationText(options.wait_leader_timeout.millis()) +
                           " for active leader..."}};
    case Note::Kind::kRegisters: return DescribeRegistration(situation);
    case Note::Kind::kRetriesRegistration: break;
  }
  return {.terminal = {"    Error: " + note.detail,
                       "    Sleep " + UpstreamDurationText(note.pause.millis()) + " and retry"},
          .warnings = {"Error while registering node: " + note.detail}};
}

Exit ExitOf(const Failure& failure, const Situation& situation) {
  const Explanation explanation = ExplainFailure(failure, situation);
  Exit exit{.reason = failure.reason, .text = explanation.cause, .remedy = explanation.remedy};
  if (failure.peer.host.empty()) return exit;
  if (failure.reason == ExitReason::kContradicted) {
    exit.other_history_voters = {failure.peer};
  } else {
    exit.join = failure.peer;
  }
  return exit;
}

std::string DescribeConfirmation(const Wait& wait, const NodeOptions& options) {
  const std::string audit = "AUDIT: confirm-move: an operator stated that ";
  if (wait.reason == Wait::Reason::kLeftBehind) {
    return audit + "the old processes of the moved majority are gone for good; " + NameOf(options) +
           " joins the cluster of " + ToString(wait.peer);
  }
  return audit + "the process of " + NameOf(options) + " at " + ToString(wait.peer) +
         " is gone for good; this directory counts in its place";
}

}  // namespace metasrv::node
