#include "sim/cli/sentences.h"

#include <algorithm>
#include <initializer_list>

#include "consensus/raft.h"
#include "sim/actors/faults/framework/all_faults.h"
#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

// Returns the word for the enumeration value `value`, or its number if `words` is too short.
std::string WordOrNumber(std::uint64_t value, std::initializer_list<const char*> words) {
  return value < words.size() ? words.begin()[value] : std::to_string(value);
}

const char* TextIf(std::uint64_t flag, const char* text) { return flag != 0 ? text : ""; }

// The next three functions describe a node's trace event, each for one topic. `a` and `b` are the event's two numbers
// as text; common/trace.h documents their meaning.

std::string DescribeStateEvent(const io::Mark& mark, const std::string& a, const std::string& b) {
  using enum TraceKind;
  switch (mark.trace) {
    case kSnapshotSendStarted: return "begins to send n" + a + " a snapshot up to entry " + b;
    case kSnapshotSendEnded: return (mark.b != 0 ? "has sent its snapshot to n" : "gives up its snapshot for n") + a;
    case kSnapshotInstalled: return "has installed a snapshot up to entry " + a;
    case kSnapshotSendQueued: return "lets the snapshot for n" + a + " wait for that for n" + b;
    case kSnapshotResumed: return "goes on with piece " + b + " of the snapshot for n" + a;
    case kSnapshotRestarted: return "begins the snapshot for n" + a + " anew: its " + b + " pieces are other ones";
    case kSnapshotReceiveResumed: return "goes on with piece " + b + " of the snapshot from n" + a;
    case kSnapshotReceiveStarted: return "begins to receive from n" + a + " a snapshot up to entry " + b;
    case kSnapshotReceiveEnded: return (mark.b != 0 ? "has the snapshot from n" : "gives up the snapshot from n") + a;
    case kSnapshotChunkDamaged: return "finds piece " + b + " from n" + a + " damaged";
    case kQuarantined:
      return "knows that its state at entry " + a + " is wrong" + TextIf(mark.b, ", from an earlier life");
    case kResynced: return "has a right state again, at entry " + a;
    case kDivergenceSeen: return "finds that the state of n" + a + " is wrong at entry " + b;
    case kDivergenceDisputed: return "finds that the states differ at entry " + a + ", and none has a majority";
    case kStateScrubbed: return "has checked its rows: they are " + WordOrNumber(mark.a, {"wrong", "right"});
    case kSnapshotDamaged: return "finds that the " + b + " pieces from n" + a + " are not what was announced";
    default: return ToString(mark.trace) + (" " + a) + " " + b;
  }
}

std::string DescribeMembershipEvent(const io::Mark& mark, const std::string& a, const std::string& b) {
  using enum TraceKind;
  switch (mark.trace) {
    case kMembershipAppended: return "appends a membership as entry " + a;
    case kMembershipDone: return "has ended a change of members with entry " + a;
    case kChangeQueued: return "lets the change for n" + a + " wait behind " + b + " others";
    case kChangeEnded:
      return "ends the change for n" + a + ": " +
             WordOrNumber(mark.b, {"done", "it does not lead", "too many wait", "the node did not keep up",
                                   "it lost leadership", "refused", "no quorum would remain", "there is a leader",
                                   "the node votes with another disk", "the node's disk has not answered"});
    case kPromoted: return "promotes n" + a + ", which lacks " + b + " entries, to a voter";
    case kJointLeft:
      return "leaves the joint membership of entry " + a + TextIf(mark.b, ", which an earlier leader began");
    case kLeaderRemoved: return "stops leading term " + a + ", because it is no member any more";
    case kForcedSingleVoter: return "is made the only voter in term " + a;
    case kFarewellEnded: return "stops telling n" + a + " of its removal" + TextIf(mark.b, ", which has confirmed it");
    case kWipedVoterRefused: return "refuses a vote in term " + a + ": the candidate counts on another disk";
    case kForeignDisk: return "does not count the answer of n" + a + ", which comes from another disk";
    case kDiskRefused: return "learns that the leader of term " + a + " counts on another disk than its own";
    case kDiskLied: return "finds that n" + a + " lacks some of the " + b + " entries that it has acknowledged";
    case kDisksRecorded: return "records the disks of the voters in entry " + a;
    case kForeignCluster: return "ignores n" + a + ", which belongs to another cluster";
    case kDiskReplaced: return "counts on a new disk of n" + a;
    case kSecondLeader: return "finds that n" + b + " leads term " + a + ", too";
    default: return DescribeStateEvent(mark, a, b);
  }
}

std::string DescribeTraceEvent(const io::Mark& mark, const std::string& a, const std::string& b) {
  using enum TraceKind;
  switch (mark.trace) {
    case kRoleChanged:
      return "is " + WordOrNumber(mark.b, {"learner", "follower", "candidate", "leader"}) + " in term " + a;
    case kLeaderKnown: return "knows that n" + b + " leads term " + a;
    case kVoteGranted: return "votes for n" + b + " in term " + a;
    case kTermChanged: return "enters term " + a;
    case kLogTruncated: return "cuts off its log from entry " + a + " on";
    case kCommitted: return "knows that " + a + " entries are committed";
    case kLogPurged: return "purges the entries before " + a;
    case kApplied: return "has applied " + a + " entries";
    case kTransferStarted: return "begins to hand over to n" + b;
    case kTransferEnded: return "ends the transfer to n" + b + ": " + ToString(static_cast<TransferResult>(mark.a));
    case kTimeoutNow: return "campaigns for term " + a + ", as n" + b + " has asked";
    case kHandOver:
      return "wants to hand over: " +
             WordOrNumber(mark.a, {"an operator asks", "it stops", "its disk is slow", "its disk is full"});
    case kSnapshotRequested: return "takes a snapshot, as an operator asks";
    case kWriteHeld: return "holds a write until it has handed over";
    case kDiskHealth: return "finds its disk " + WordOrNumber(mark.a, {"well", "slow", "stalled"});
    case kDiskGivenUp: return "ends, because a write has been hanging for " + a + " ms";
    case kStarted: return "finds a log of " + b + " entries, " + a + " of them purged";
    case kStopped: return mark.a != 0 ? "stops at an error of its disk" : "stops";
    case kLoadAsked:
      return "reads entries for n" + a + " from its disk" + TextIf(mark.b, ", some of them not committed");
    case kLoadedForPeer: return "has read " + b + " entries for n" + a;
    case kLoadedToApply: return "has read and applied " + a + " entries";
    case kLoadOvertaken:
      return "has read from entry " + a + " on, in vain: " + WordOrNumber(mark.b, {"replaced", "purged"});
    case kProposalRefused: return "refuses a write that is over a limit";
    case kDiskSpace: return "has " + WordOrNumber(mark.a, {"enough", "little", "almost no"}) + " room on its disk";
    case kGrowthRefused: return "refuses a write that needs room";
    case kReliefPassed: return "takes a write that makes room";
    case kLeaseRead: return "lets a read of " + a + " entries pass under its lease";
    case kLeaseMissed: return "has no lease, so a quorum must confirm a read of " + a + " entries";
    case kLeaseDropped:
      return "drops its lease: " +
             WordOrNumber(mark.a, {"the members change", "its clock has jumped", "it hands over"});
    case kVoteRefusedAfterStart: return "refuses n" + b + " a vote in term " + a + " so soon after its start";
    case kInfo: return "logs";
    case kWarning: return "warns";
    default: return DescribeMembershipEvent(mark, a, b);
  }
}

// A fault's note holds only the name of the fault or of one of its probes. This appends the fault's description.
std::string WithFaultDescription(const std::string& note) {
  for (const FaultKind* kind : AllFaults()) {
    const auto is_named = [&note](std::string_view probe) { return note == "fault: " + std::string(probe); };
    if (is_named(kind->name) || std::ranges::any_of(kind->more_probes, is_named)) {
      return note + " (" + std::string(kind->line) + ")";
    }
  }
  return note;
}

}  // namespace

std::string SentenceOf(const io::Mark& mark) {
  const std::string node = "n" + std::to_string(mark.node.value());
  using enum io::MarkKind;
  switch (mark.kind) {
    case kSent:
    case kLost:
    case kArrived:
    case kAsked:
    case kAnswered: return mark.text;
    case kTrace:
      return node + " " + DescribeTraceEvent(mark, std::to_string(mark.a), std::to_string(mark.b)) +
             (mark.text.empty() ? "" : ": " + mark.text);
    case kNote: return WithFaultDescription(mark.text);
    case kDurable: return node + " has synced its log, which has " + std::to_string(mark.b) + " entries";
    case kFlushed: return node + (mark.b == 1 ? " has the new state on its disk" : " has flushed its state");
    case kCrashed: return node + " is down";
    default: {
      const std::string line = ToString(mark);  // "#event time what"
      return line.substr(line.find("us ") + 3);
    }
  }
}

}  // namespace metasrv::sim
