#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "common/prng.h"
#include "common/time.h"
#include "consensus/abilities.h"
#include "consensus/input.h"
#include "consensus/log.h"
#include "consensus/options.h"
#include "consensus/output.h"

namespace metasrv {

// What the disk held when the node started. Invariants, established by node/recovery: `log` reaches at least the
// state's last entry; no entry is of a later term than `hard_state`; entries before the log's first are in the state.
struct Recovered {
  HardState hard_state;
  Log log;                         // all of it is durable; the newest entries are in memory
  std::vector<Entry> memberships;  // the membership entries behind the state's last one
  SnapshotMeta state;              // what the durable state machine contains
  Incarnation incarnation{};       // of this disk
  LogIndex committed_end{};        // of what the disk knows to be committed; may be behind `state`
  // The entries before it came with an import, so every voter has them. Their replay would not give the imported
  // state: a peer that lacks one gets a snapshot.
  LogIndex imported_end{};
  // This process has converted the disk from upstream's files, so no leader has ever had an answer from it.
  bool is_converted = false;
  // The state is known to be wrong, so not even the first step may apply an entry to it.
  bool is_quarantined = false;
};

enum class RoleName : std::uint8_t { kLearner, kFollower, kCandidate, kLeader };

// A copy of what a node's consensus knows, for status, metrics, checks and tests. "end" values are exclusive: the
// number of leading entries they cover.
struct RaftStatus {
  NodeId id;
  RoleName role{};
  HardState hard_state;
  std::optional<NodeId> leader;  // of the current term, if known
  std::optional<LogId> purged;
  std::optional<LogId> last;  // last entry of the log, or the purged one
  LogIndex commit_end;
  LogIndex durable_end;
  std::optional<LogId> commit_id;  // id of entry commit_end - 1
  Membership membership;           // effective: the last one appended
  std::optional<LogId> membership_id;
  std::map<NodeId, std::optional<LogId>> replication;  // leader only: matched position of every member, itself included
  NodeSet reachable;       // leader only: members heard within the last heartbeat intervals, itself included
  Instant quorum_lost_at;  // ForceSingleVoter is refused before this time
};

[[nodiscard]] const char* ToString(RoleName role);

class RaftCore;

// Raft for one group, as a pure state machine: time and events go in, what must be stored, sent, applied and answered
// comes out. No I/O, clock, thread or randomness but the generator it is handed; never blocks, never fails. A value: a
// copy is an independent node with the same future. Not thread-safe.
//
//   Output out = raft.Step(clock.Now(), input);
//   store.Write(out.persist, [seq] { Step(Persisted{seq}) });
//   send each of out.messages, now or once its `after` is durable;
//   apply(out.committed); answer(out.proposed, out.reads, out.membership_done);
//   wait for input, at most until raft.next_deadline().
//
// Sources: Ongaro's thesis (sections named at each handler); the choices that it leaves open are in docs/decisions/.
class Raft {
 public:
  // Requires: options.Validate(); `recovered` keeps the invariants stated at its type.
  Raft(const RaftOptions& options, Recovered recovered, Instant now, Prng prng);
  ~Raft();
  Raft(const Raft& other);
  Raft& operator=(const Raft& other);
  Raft(Raft&&) noexcept;
  Raft& operator=(Raft&&) noexcept;

  // Feeds one event. `now` must not go backwards.
  [[nodiscard]] Output Step(Instant now, Input input);

  // When Tick must be fed at the latest.
  [[nodiscard]] Instant next_deadline() const;

  [[nodiscard]] RaftStatus status() const;

  // What a driver asks between steps, at no cost.

  [[nodiscard]] Term term() const;
  [[nodiscard]] bool leads() const;
  [[nodiscard]] DiskLevel disk() const;
  // Of the present term, if known; this node itself when it leads.
  [[nodiscard]] std::optional<NodeId> leader() const;
  // Whom this leader hands over to.
  [[nodiscard]] std::optional<NodeId> successor() const;
  // This node leads, or has heard its leader within an election timeout.
  [[nodiscard]] bool LeaderIsFresh() const;
  [[nodiscard]] const Log& log() const;
  [[nodiscard]] LogIndex commit_end() const;
  // The committed entries that a client may have seen (decision 0049).
  [[nodiscard]] LogIndex published_end() const;
  [[nodiscard]] LogIndex durable_end() const;
  // The writes that wait for the disk fill the log cache. A follower then lets its leader's window close, and a leader
  // must be given no proposals.
  [[nodiscard]] bool IsLogBacklogged() const;
  [[nodiscard]] LogIndex emitted_end() const;  // entries that were handed out to be applied
  // The newest membership in the log, committed or not.
  [[nodiscard]] const Membership& membership() const;
  [[nodiscard]] std::optional<LogId> membership_id() const;
  // The cluster of the newest membership, or else RaftOptions::cluster.
  [[nodiscard]] ClusterId cluster() const;
  // Of this node's disk.
  [[nodiscard]] Incarnation incarnation() const;
  // The leader counts on another disk under this node's name.
  [[nodiscard]] bool disk_refused() const;
  // Whether promises that `voter` makes with `disk` count in the present membership.
  [[nodiscard]] bool CountsDisk(NodeId voter, Incarnation disk) const;
  // Whether a process with another disk than `disk` answers this leader for `node`, and did lately.
  [[nodiscard]] bool HearsOtherDisk(NodeId node, Incarnation disk) const;
  // Every quorum contains this node (docs/decisions/0013).
  [[nodiscard]] bool IsIndispensable() const;
  // Its state and its storage allow this node to lead.
  [[nodiscard]] bool CanLead() const;
  // As far as its answers to this leader tell. These three require: leads().
  [[nodiscard]] Abilities AbilitiesOf(NodeId follower) const;
  // A voter that would accept the writes that this leader refuses, if at least half of the working voters would.
  [[nodiscard]] std::optional<NodeId> SuccessorWithSpace() const;
  // A voter under which commits would be clearly faster.
  [[nodiscard]] std::optional<NodeId> FasterSuccessor() const;
  // The state machine is known to be wrong and waits for another one.
  [[nodiscard]] bool quarantined() const;
  // Whether this leader would take a proposal of so many bytes now. Requires: leads().
  [[nodiscard]] bool HasRoomFor(std::size_t bytes) const;
  // The first entry that a member still lacks, of those that have answered since then. None: nobody, or not leading.
  [[nodiscard]] std::optional<LogIndex> FirstMissing(Instant since) const;

  // The internals, read-only: for invariants, judges and tests.
  [[nodiscard]] const RaftCore& core() const { return *core_; }

 private:
  std::unique_ptr<RaftCore> core_;
};

}  // namespace metasrv
