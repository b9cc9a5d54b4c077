#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "common/trace.h"
#include "consensus/raft.h"
#include "io/clock.h"
#include "io/log_store.h"
#include "io/sim/sim_network.h"
#include "node/client_api.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/append_windows.h"
#include "sim/checkers/invariants/commit_history.h"
#include "sim/checkers/invariants/commit_rule.h"
#include "sim/checkers/invariants/disk_levels.h"
#include "sim/checkers/invariants/disk_truth.h"
#include "sim/checkers/invariants/election_safety.h"
#include "sim/checkers/invariants/fresh_ids.h"
#include "sim/checkers/invariants/leader_stickiness.h"
#include "sim/checkers/invariants/log_matching.h"
#include "sim/checkers/invariants/log_time.h"
#include "sim/checkers/invariants/match_truth.h"
#include "sim/checkers/invariants/membership_rule.h"
#include "sim/checkers/invariants/monotonic.h"
#include "sim/checkers/invariants/one_voter.h"
#include "sim/checkers/invariants/promises.h"
#include "sim/checkers/invariants/read_rounds.h"
#include "sim/checkers/invariants/read_time.h"
#include "sim/checkers/invariants/recorded_disks.h"
#include "sim/checkers/invariants/removal_quorum.h"
#include "sim/checkers/invariants/step_down_check.h"
#include "sim/checkers/invariants/ttl_duration.h"
#include "sim/checkers/node_observer.h"
#include "sim/checkers/truth/disk_ledger.h"
#include "sim/checkers/truth/history.h"
#include "sim/storage/storage.h"

namespace metasrv::sim {

struct Restored;

inline constexpr Property kNoFalseQuarantine = {
    "only a wrong state is quarantined", "A node whose rows nobody has touched is never told that its state is wrong.",
    "docs/decisions/0022"};
inline constexpr Property kQuarantinedServesNothing = {
    "a quarantined state is not served", "No read or export is answered from a state that its node knows to be wrong.",
    "docs/decisions/0022"};

inline constexpr Property kSnapshotsArriveWhole = {
    "snapshots arrive whole", "What was collected of a snapshot, in however many attempts, is what its sender pinned.",
    "docs/decisions/0017"};

inline constexpr Property kErrorsStop = {
    "a disk error stops the node",
    "A node does nothing more once it has heard that a read or a write of its log has failed.",
    "docs/internals/storage.md, K6"};

// All judges of a cluster, and what they share. Hears of every write, message, applied entry and trace event at the
// moment it happens, and looks at the nodes it heard of after each event of the world. A `NodeId node` below names a
// machine: a copy runs on a machine of its own under the node id of its original.
class Judges final : public NodeObserver {
 public:
  Judges(const io::World& world, History::TokenOf token_of, Verdict& verdict, Probes& probes);

  // --- Lives ---
  // `machine` runs the node `id`. `inherited`: the directory id that its directory was copied with.
  void OnCopied(NodeId machine, NodeId id, Incarnation inherited);
  // Before its first life a node's log was given these entries, from index 0 on.
  void OnImported(NodeId node, const std::vector<Entry>& entries);
  // All nodes begin with the disks of a restored cluster. Once, before anything else. `restored` outlives this.
  void OnRestored(const Restored& restored);

  // --- Other clusters ---
  // The cluster is bootstrapped again, because a crash has taken back the first attempt. Requires: nothing is
  // committed.
  void OnBootstrapped() { log_matching_.Truncate(LogIndex(0)); }
  // The number of committed entries that the log of `node` shares with this cluster.
  [[nodiscard]] LogIndex SharedEnd(NodeId node) const;
  // This cluster begins with the log that `founder` has in `parent`, and with the membership entry `fork`. Once, before
  // anything else.
  void StartAsFork(const Judges& parent, NodeId founder, const Entry& fork);
  // The directory of `node` belongs to `other` from now on. What it has promised here still counts.
  void HandOver(NodeId node, Judges& other);

  // --- NodeObserver ---
  void OnOpened(NodeId node, std::uint32_t incarnation, const io::LogContents& log,
                const std::optional<StateSeen>& state) override;
  void OnOpenedOutline(NodeId id, std::uint32_t incarnation, const io::LogContents& log,
                       const std::optional<StateSeen>& outline, const sm::Reader& lost) override;
  void OnRunning(NodeId node, const Raft& raft, const io::Clock& clock, const Storage& device) override;
  void OnDiskReplaced(NodeId node) override;
  void OnDiskWentBack(NodeId node) override;
  void OnFailed(NodeId node) override;
  void OnDied(NodeId node, const io::LogContents& log) override;
  void OnLogIssued(NodeId node, const io::LogBatch& batch) override;
  void OnLogDurable(NodeId node) override;
  void OnLogFailed(NodeId node) override;
  void OnState(NodeId node, LogId last, std::uint64_t row_sum, bool installed) override;
  void OnApplied(NodeId node, const sm::Applied& applied) override;
  void OnTrace(NodeId node, const TraceEvent& event) override;
  void OnWritten(NodeId node, Instant begun, Instant ended, LogIndex index) override;
  void OnView(NodeId id, const node::ReadResult& view) override;
  void OnLeave(const io::Packet& packet) override;
  void OnArrive(const io::Packet& packet) override;
  void OnDisconnect(NodeId node, NodeId peer) override;

  // --- Bit rot: until the state has been replaced, it is compared with nothing ---
  void OnRotted(NodeId node);
  [[nodiscard]] bool Rotten(NodeId node) const;
  // A machine of the node `id`, or of any node, has had a corrupt state with `first` to `last` applied entries.
  [[nodiscard]] bool WasRotten(std::optional<NodeId> id, LogIndex first = {},
                               LogIndex last = LogIndex(UINT64_MAX)) const;
  // The leader of the entry, which answers its client, has applied it to a corrupt state.
  [[nodiscard]] bool HasRottenReply(LogIndex entry) const;
  // A read was served from `node`'s state. False: nothing follows from what it says.
  [[nodiscard]] bool MayTrustRead(NodeId node);

  // Names the present moment for OnReadServed.
  [[nodiscard]] std::uint64_t Moment() const { return read_rounds_.now(); }
  // A node that leads has served a read, which a round that began after the moment `asked` must have confirmed.
  void OnReadServed(NodeId node, std::uint64_t asked);

  // The running node owes another node the answer to a call.
  [[nodiscard]] bool OwesAnswer(NodeId node) const { return nodes_.at(node).open_calls > 0; }
  // An export was taken of `node`, whose state is not rotten.
  void OnExport(NodeId node, const node::ExportSource& source);

  // Judges every node that was heard of since the last call.
  void AfterEvent();

  [[nodiscard]] ReadTime& read_time() { return read_time_; }
  [[nodiscard]] TtlDuration& ttl_duration() { return ttl_duration_; }
  [[nodiscard]] const History& history() const { return history_; }
  [[nodiscard]] History& history() { return history_; }
  // The number of entries that some leader has committed.
  [[nodiscard]] LogIndex committed_end() const { return committed_.end(); }
  // The committed entries that some node has applied.
  [[nodiscard]] LogIndex visible_end() const { return std::min(committed_.end(), applied_end_); }
  [[nodiscard]] const DiskLedger* DiskOf(NodeId node) const;
  // The disk that the node `id` was recorded with, in a machine or out of it; where none is recorded, the one that
  // counts.
  [[nodiscard]] const DiskLedger* DiskOf(NodeId id, Incarnation recorded) const;
  // The committed membership, then those that may still be committed.
  [[nodiscard]] std::vector<Membership> Memberships() const;

 private:
  // What decides whether a follower campaigns, beside its membership.
  struct Condition {
    std::uint32_t incarnation = 0;
    bool installs = false;
    bool is_quarantined = false;
    DiskLevel disk{};
    SpaceLevel space{};
    friend bool operator==(const Condition&, const Condition&) = default;
  };
  struct Watched {
    NodeId machine;
    NodeId id;
    Incarnation inherited;  // by a copy: it names the original
    std::uint32_t incarnation = 0;
    const Raft* raft = nullptr;
    const io::Clock* clock = nullptr;
    const Storage* device = nullptr;
    DiskLedger disk;
    Incarnation disk_name;                       // of `disk`; 0 while it is empty
    std::map<Incarnation, DiskLedger> drawer{};  // disks that were taken out
    LogIndex applied_end;
    Membership membership{};  // as of the last look
    std::optional<LogId> membership_id;
    std::optional<LogId> own_fork;    // the entry with which it has forked in this life
    bool membership_written = false;  // since the last look, perhaps
    std::optional<Term> leads;        // as of the last look
    std::uint64_t settled_since = 0;  // leading or not, and under its membership; see Moment
    LogIndex believed_end;
    std::optional<Condition> rehearsed;  // under its present membership
    DiskLevels disk_levels{};
    AppendWindows windows{};
    bool chooses_successor = false;  // in its latest leadership transfer
    std::int64_t open_calls = 0;     // of other nodes, in this life
    bool must_stop = false;          // its log has failed
    bool heard_of = false;
    bool rotten = false;  // its rows were changed behind its back and have not been replaced yet
    std::vector<std::pair<LogIndex, LogIndex>> rotten_spans{};  // of `applied_end`, inclusive
    std::optional<std::uint32_t> quarantined_in;                // the life that noticed
    std::uint32_t staged_in = 0;                                // the life that last acknowledged a piece of a snapshot
    std::optional<NodeId> staged_from;                          // ... and to whom
    std::vector<NodeId> earlier_senders;                        // whose transfers another sender has resumed
  };

  Watched& At(NodeId machine);
  void Hear(Watched& node);
  // The disk leaves its machine, or the cluster.
  void Shelve(Watched& node);
  // The disk in the machine goes by another name from now on. What it promised under the old one it still holds.
  static void NameDisk(Watched& node, Incarnation name);
  void OnForkStored(Watched& node, const LogId& fork);
  void RetractLostFork(Watched& node);
  void OnQuarantined(NodeId id, bool after_restart);
  void OnReplySent(Watched& sender, std::string_view bytes);
  void OnAppendSent(Watched& leader, const pb::PeerMessage& message);
  void OnHandOver(const Watched& node, NodeId successor);
  void OnLeaderTrace(Watched& node, const TraceEvent& event);
  void OnLeaseRead(const Watched& node);
  void OnResynced(NodeId id);
  void OnReceiveResumed(NodeId id, NodeId from);
  void OnSnapshotCorrupt(NodeId id, NodeId from, std::uint64_t chunks);
  [[nodiscard]] NodeView ViewOf(const Watched& node) const;
  void ReadClocks();
  void Judge(Watched& node);
  void JudgeElection(const Watched& node, const NodeView& view);
  void JudgeFollower(Watched& node);
  void JudgeDisk(Watched& node, const NodeView& view);
  void JudgeBeliefs(const Watched& node, const NodeView& view);
  void JudgeCommit(const Watched& node, const NodeView& view, const Membership& before);
  [[nodiscard]] bool AnyFollowerIsSlow(NodeId elected) const;
  [[nodiscard]] const Log* LeaderLog(NodeId node, Term term) const;

  const io::World& world_;
  Verdict& verdict_;
  Probes& probes_;
  const Restored* restored_ = nullptr;
  std::map<NodeId, Watched> nodes_;
  std::vector<NodeId> heard_;
  CommitHistory committed_;
  LogIndex applied_end_;  // the highest of any node
  ElectionSafety election_safety_{verdict_};
  LogMatching log_matching_{verdict_};
  const Judges* parent_ = nullptr;  // of a fork
  CommitRule commit_rule_;
  DiskTruth disk_truth_{verdict_};
  LeaderStickiness loyalty_{verdict_};
  StepDownCheck making_way_{verdict_};
  MatchTruth match_truth_{verdict_};
  MembershipRule membership_rule_{verdict_};
  Monotonic monotonic_{verdict_};
  LogTime log_time_{verdict_};
  OneVoter one_voter_{verdict_};
  Promises promises_{verdict_};
  ReadRounds read_rounds_{verdict_};
  RecordedDisks recorded_disks_{verdict_};
  RemovalQuorum removal_quorum_{verdict_};
  ReadTime read_time_{verdict_};
  FreshIds fresh_ids_{verdict_};
  TtlDuration ttl_duration_{verdict_};
  LogIndex clocks_read_at_;  // the committed entries at the last ReadClocks
  History history_;
  pb::PeerMessage message_;  // reused
};

}  // namespace metasrv::sim
