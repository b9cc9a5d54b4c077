#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "sim/base/observer_list.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/commit_history.h"
#include "sim/checkers/invariants/election_safety.h"
#include "sim/checkers/invariants/log_matching.h"
#include "sim/checkers/invariants/membership_rule.h"
#include "sim/checkers/truth/history.h"
#include "sim/checkers/truth/replica_observer.h"
#include "sim/cluster/observer.h"

namespace metasrv::sim {

inline constexpr Property kQuarantinedServesNothing = {
    "a quarantined state is not served", "No read or export is answered from a state that its node knows to be wrong.",
    "docs/decisions/0022"};

// The record of one history: what each of its machines holds, which entries exist, who has led, and what is committed
// and applied. The records refuse an event that contradicts them. All other checks are up to the observers.
class Replicas final : public ClusterObserver {
 public:
  Replicas(History::TokenOf token_of, Verdict& verdict);

  [[nodiscard]] ObserverList<ReplicaObserver>& observers() { return observers_; }

  // --- The beginning of a history. Each call precedes all other events. ---
  // `restored` must outlive this object.
  void OnRestored(const Restored& restored) override;
  // The history begins with the log that `forking_machine` has in `parent`, and with the membership entry `fork`.
  void StartAsFork(const Replicas& parent, NodeId forking_machine, const Entry& fork);
  // The cluster is bootstrapped again, because a crash has undone the first attempt. Requires: nothing is committed.
  void OnBootstrapped() { entries_.Truncate(LogIndex(0)); }

  // --- Machines ---
  // `machine` runs the node `id`, on a directory that was copied with the id `inherited`.
  void Add(NodeId machine, NodeId id, Incarnation inherited);
  // The node has started. `raft` is valid until it ends, and the other arguments as long as the world.
  void OnRunning(NodeId machine, const Raft& raft, const io::Clock& clock, const Storage& storage);
  // The machine gets another disk. What the old one held still counts under its directory id.
  void OnDiskReplaced(NodeId machine);
  // The directory of `machine` belongs to `other` from now on. What it has promised here still counts.
  void HandOver(NodeId machine, Replicas& other);
  // Reports a step for each node that an event has touched since the last call.
  void AfterEvent();

  void OnMembersImported(NodeId machine, const std::vector<Entry>& entries) override;
  void OnRolledBack(NodeId machine) override;
  void OnRecordCorrupted(NodeId machine) override;
  void OnOpened(NodeId machine, const OpenedStores& stores) override;
  void OnNodeEnded(NodeId machine) override { At(machine).raft = nullptr; }
  void OnDied(NodeId machine, const io::LogContents& log) override;
  void OnTrace(NodeId machine, const TraceEvent& event) override;
  void OnLogIssued(NodeId machine, const io::LogBatch& batch) override;
  void OnLogDurable(NodeId machine) override;
  void OnLogFailed(NodeId machine) override;
  void OnState(NodeId machine, LogId last, std::uint64_t row_sum, bool is_installed) override;
  void OnApplied(NodeId machine, const sm::Applied& applied) override;
  void OnPacketSent(const io::Packet& packet) override;
  void OnMessageSent(const io::Packet& packet, const pb::PeerMessage& message) override;
  void OnPacketArrived(const io::Packet& packet) override;
  void OnDisconnect(NodeId machine, NodeId peer) override;

  // --- The machines' content ---
  [[nodiscard]] const std::map<NodeId, Replica>& all() const { return replicas_; }
  // Returns null if the machine has never been in this history.
  [[nodiscard]] const Replica* Find(NodeId machine) const;
  // Returns the log of `machine` while it leads `term`, and otherwise null.
  [[nodiscard]] const Log* LeaderLog(NodeId machine, Term term) const;
  // Returns the disk of the node `id` that counts for the directory id `recorded`, in a machine or out of it.
  [[nodiscard]] const DiskLedger* DiskOf(NodeId id, Incarnation recorded) const;
  // Returns how many committed entries the log of the running `machine` shares with this history.
  [[nodiscard]] LogIndex SharedEnd(NodeId machine) const;

  // --- Corrupt states, which are compared with nothing until a snapshot has replaced them ---
  [[nodiscard]] bool IsCorrupt(NodeId machine) const;
  // Returns whether a machine of the node `id`, or of any node, has had a corrupt state with `first` to `last` applied
  // entries.
  [[nodiscard]] bool WasCorrupt(std::optional<NodeId> id, LogIndex first = {},
                                LogIndex last = LogIndex(UINT64_MAX)) const;
  // Returns whether the leader of `entry`, which answers its client, has applied it to a corrupt state.
  [[nodiscard]] bool HasCorruptReply(LogIndex entry) const;
  // Returns whether a read that `machine` serves can be checked. Fails the run if the node knows that it cannot.
  [[nodiscard]] bool MayTrustRead(NodeId machine);

  // --- The history ---
  [[nodiscard]] const History& history() const { return history_; }
  [[nodiscard]] History& history() { return history_; }
  [[nodiscard]] const CommitHistory& committed() const { return committed_; }
  // Returns the number of entries that some leader has committed.
  [[nodiscard]] LogIndex committed_end() const { return committed_.end(); }
  // Returns the number of committed entries that some node has applied.
  [[nodiscard]] LogIndex visible_end() const { return std::min(committed_.end(), applied_end_); }
  // Returns the committed membership, and then those that may still be committed.
  [[nodiscard]] std::vector<Membership> Memberships() const;
  [[nodiscard]] std::optional<NodeId> LeaderOf(Term term) const { return leaders_.LeaderOf(term); }
  // Returns whether an operator has made `leader` the only voter.
  [[nodiscard]] bool IsForced(const LeaderId& leader) const { return memberships_.IsForced(leader); }
  // Returns the entries of the history in which the log of `machine` ends. After a fork, that may be an ancestor.
  [[nodiscard]] const LogMatching& EntriesOf(NodeId machine) const;

 private:
  Replica& At(NodeId machine);
  // Makes AfterEvent look at `replica`.
  void Touch(const Replica& replica);
  void Step(Replica& replica);
  void RecordCommit(const NodeView& view);

  // replicas_directories.cc
  void RemoveDisk(Replica& replica);
  void OnForkStored(Replica& replica, const LogId& fork);
  void RetractLostFork(Replica& replica);

  Verdict& verdict_;
  ObserverList<ReplicaObserver> observers_;
  std::map<NodeId, Replica> replicas_;  // by machine
  std::vector<NodeId> touched_;
  const Restored* restored_ = nullptr;
  const Replicas* parent_ = nullptr;  // of a fork
  LogMatching entries_{verdict_};
  MembershipRule memberships_{verdict_};
  ElectionSafety leaders_{verdict_};
  CommitHistory committed_;
  LogIndex applied_end_;  // the highest of any node
  History history_;
};

}  // namespace metasrv::sim
