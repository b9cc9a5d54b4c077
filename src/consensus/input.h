#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/time.h"
#include "consensus/message.h"

namespace metasrv {

// Time has passed; fires whatever is due.
struct Tick {};

// A message from `from` arrived, sent with the disk `incarnation`. It may be late, repeated or out of order.
struct Received {
  NodeId from;
  Message message;
  Incarnation incarnation{};
  WallMillis read_time{};  // of a ReadIndexRequest: as in Read
};

// A client's commands, to be appended in this order.
struct Proposal {
  RequestId id;
  std::string payload;
  bool exempt = false;  // from the leader's limits: it makes room, or somebody waits for it to restore service
};
struct Propose {
  std::vector<Proposal> proposals;
};

// A read that must see every write acknowledged before now.
struct Read {
  RequestId id;
  WallMillis time{};  // at a leader: decides what has expired for this read. Consensus only passes it on.
};

enum class MembershipGoal : std::uint8_t {
  kVoter,    // add as learner, promote when caught up; an existing voter is done at once
  kLearner,  // add as learner; an existing learner or voter stays what it is
  kAbsent,   // remove voter or learner; also this leader itself, which then steps down (thesis §4.2.2)
  kRewrite,  // append the current membership again (single-node bootstrap, export-format.md §10.7)
};

// Changes wait for one another in the order they come in; each ends in one MembershipDone. A change whose goal is
// reached already, also by one before it, is done at once and writes nothing. kAbsent cancels the additions of its node
// that still wait.
struct ChangeMembership {
  RequestId id;
  NodeId node;
  MembershipGoal goal{};
  Incarnation disk{};  // kVoter: the disk that asks; 0: whichever it is
};

// An operator gives up the other voters for good: this node becomes the only voter, in a new term, with everything that
// its log holds. Ends in one MembershipDone: kDone, kLeaderAlive or kRefused.
struct ForceSingleVoter {
  RequestId id;
  std::string command{};  // if not empty, it is appended before the new membership, which so never holds without it
};

// Everything up to and including write `seq` is durable. Writes complete in order.
struct Persisted {
  PersistSeq seq;
};

// The transfer that Output::send_snapshots asked for has ended.
struct SnapshotSent {
  NodeId to;
  bool delivered = false;  // the peer has installed it
  std::optional<LogId> last;
  Incarnation incarnation{};  // of the disk that has it
};

// A complete snapshot of leader `from` in `term` lies ready to be installed.
struct SnapshotReceived {
  NodeId from;
  Term term;
  SnapshotMeta meta;
};

// The installation that Output::install_snapshot asked for is durable.
struct SnapshotInstalled {
  SnapshotMeta meta;
};

// The state machine still works on what it was handed: it gets nothing more until it is free again.
struct StateBusy {
  bool is_busy = false;
};

// The state machine has applied the entries before `end`. Only a leader needs to know (decision 0049).
// Requires: fed before any Read or message that arrives after a client has seen those entries.
struct StateApplied {
  LogIndex end;
};

// Entries before `begin` may be forgotten. Requires: the durable state machine contains them.
struct Compact {
  LogIndex begin;
};

// Hand leadership over to `to`, or to the best suited follower. While it lasts, proposals and membership changes are
// refused. Ends in one TransferDone, at the latest after election_timeout_min: then this node leads on as before.
struct TransferLeadership {
  RequestId id;
  std::optional<NodeId> to;
  std::uint32_t streak = 0;  // as in TimeoutNow
};

// How this node's disk does. A leader with a stalled disk steps down; a follower with one does not campaign, and one
// with a slow disk waits longer before it does.
struct DiskHealth {
  DiskLevel level{};
  Duration sync_latency{};  // as in Fitness
};

// This node's state is wrong, though its log is right (docs/decisions/0022): it applies nothing and neither leads nor
// campaigns until a snapshot has replaced the state.
struct Quarantine {};

// `from` needs the whole state although the log could bring it up to date. Ignored unless this node leads.
struct SnapshotWanted {
  NodeId from;
};

// What Output::loads asked for: entries from `begin` on, in order. None when the first one is not in the store any
// more.
struct EntriesLoaded {
  std::optional<NodeId> peer;  // none: to be applied
  LogIndex begin;
  std::vector<Entry> entries;
};

struct DiskSpace {
  SpaceLevel level{};
};

// This node's clocks disagree about how much time has passed, or time passed without the node running. What it has
// measured so far proves nothing any more.
struct ClockJumped {
  enum class Kind : std::uint8_t {
    kDisagreement,  // one of the clocks stopped, was set or ran wild
    kPause,         // the loop was late by a large part of election_timeout_min; the clocks agree
  };
  Kind kind{};
};

// The cluster counts on this node's disk under the name `name` and under no other. Requires: the name is durable.
struct RenameDisk {
  Incarnation name;
};

// Makes this node the only voter of a new cluster. Ignored unless its log is empty and it is able to lead.
struct Bootstrap {
  ClusterId cluster;
};

// Continues this node's log as a new cluster, which it leads without an election (docs/decisions/0035). Ignored unless
// the node is able to lead. Requires: `voters` have pledged to this node, and its log is at least as up to date as
// theirs.
struct ForkCluster {
  ClusterId cluster;
  ClusterId parent;
  Term highest_term;                 // among the voters
  std::vector<RecordedDisk> voters;  // this node included
  std::vector<FormerAddress> former;
  std::vector<std::string> commands;  // appended in the same write
};

// The connection to `node` was closed from the other side, as happens when a process exits. Only a hint.
struct Disconnected {
  NodeId node;
};

// Campaign now, without waiting for the election timeout (tests, first start of a single voter). Ignores what this node
// owes to its leader: not to be fed while that may hold a lease.
struct Campaign {};

// A node that is not ready asks its leader not to choose it as a successor. It still campaigns.
struct Readiness {
  bool is_ready = true;
};

// While it abstains, the node does not campaign. The only voter would otherwise lead as soon as it starts.
struct Abstain {
  bool abstains = false;
};

using Input = std::variant<Tick, Received, Propose, Read, ChangeMembership, ForceSingleVoter, Persisted, SnapshotSent,
                           SnapshotReceived, SnapshotInstalled, StateBusy, StateApplied, Compact, EntriesLoaded,
                           TransferLeadership, DiskHealth, DiskSpace, ClockJumped, RenameDisk, Campaign, Quarantine,
                           SnapshotWanted, Bootstrap, ForkCluster, Disconnected, Abstain, Readiness>;

}  // namespace metasrv
