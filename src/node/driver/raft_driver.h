#pragma once

#include <cstddef>
#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "consensus/raft.h"
#include "node/context.h"
#include "node/driver/applier.h"
#include "node/driver/clock_guard.h"
#include "node/driver/commit_waits.h"
#include "node/driver/log_clock.h"
#include "node/driver/recovery.h"

namespace metasrv::node {

// The part of consensus' status that is asked for on every request.
struct RaftView {
  bool leads = false;
  Term term;
  std::optional<NodeId> leader;
  std::optional<NodeId> successor;  // this node leads and is handing over to that one

  friend bool operator==(const RaftView&, const RaftView&) = default;
};

// Where the driver delivers what consensus decided. Calls come in the order of Output's members; they may feed the
// driver.
class DriverListener {
 public:
  virtual ~DriverListener() = default;
  virtual void OnTrace(const TraceEvent& event) = 0;
  virtual void OnProposed(const Proposed& proposed) = 0;
  virtual void OnSend(NodeId to, const Message& message) = 0;
  // Somebody reads the reply to this entry.
  [[nodiscard]] virtual bool IsAwaited(const LogId& entry) = 0;
  virtual void OnApplied(const Entry& entry, sm::Applied& applied) = 0;
  // A batch of entries was applied; batches end at every multiple of checkpoint_interval.
  virtual void OnBatchApplied() = 0;
  virtual void OnReadReady(const ReadReady& read) = 0;
  virtual void OnMembershipDone(const MembershipDone& done) = 0;
  virtual void OnTransferDone(const TransferDone& done) = 0;
  virtual void OnCancelSnapshot(NodeId to) = 0;
  virtual void OnSendSnapshot(const SendSnapshot& send) = 0;
  virtual void OnInstallSnapshot(const SnapshotMeta& meta) = 0;
  // As Output::contradicted.
  virtual void OnContradicted(const LogId& entry) = 0;
  // The snapshot has replaced the state. Raft is told afterwards.
  virtual void OnInstalled(const SnapshotMeta& meta) = 0;
  // The room that consensus must know of before its next step: what it appends in that step, the log must take.
  [[nodiscard]] virtual SpaceLevel CheckSpace() = 0;
  // Leadership has changed since the last OnQuiet. Precedes the next one.
  virtual void OnView(const RaftView& view) = 0;
  // Everything that was fed has been worked off.
  virtual void OnQuiet() = 0;
  // The log store was given a write; it has completed one, in order.
  virtual void OnLogWrite(std::span<const Entry> appended) = 0;
  virtual void OnLogWritten() = 0;
  // The disk failed; the driver has stopped.
  virtual void OnFatal(const Exit& exit) = 0;
};

// What of the log store's contents must be remembered to export it unchanged (export-format.md §10.4, §10.5).
struct StoredFacts {
  std::optional<HardState> hard_state;
  std::optional<LogId> committed;
  std::optional<LogId> purged;
  // Where the log starts, not written yet: it goes with the first entries (export-format.md §10.5, §13.1).
  std::optional<LogId> reset_later;
};

// Owns Raft and the Applier. Feeds Raft one input at a time and carries out the Output, in order. No other part
// writes the log store or applies entries. See README.md for the drawing.
class RaftDriver : private Applier::Owner {
 public:
  // `start_writes`: what recovery or a new directory must store before anything else.
  RaftDriver(Context& context, DriverListener& listener, RecoveredDisk disk, StoredFacts stored,
             std::vector<io::LogBatch> start_writes);

  // Feeds `input`; at once, or after the ones that are being worked off. Ignored once stopped.
  void Feed(Input input);

  // Issues the start's writes, and arms the timer for Raft's deadlines.
  // Nothing is sent before those writes are durable; then `settled` is called.
  void Start(std::function<void()> settled);

  // Stores the directory's identity, and gives consensus its id; nothing is sent meanwhile. `then` runs when that is
  // durable. Requires: Start's writes are durable, and those of an earlier call.
  void StoreDirectory(Incarnation id, const io::DirectoryRecord& record, std::function<void()> then);

  // Nothing is fed, stored, sent or applied any more. Idempotent.
  void Stop();

  // Stops for good, and reports it once.
  void Fail(const Exit& exit) override;

  // The installation that OnInstallSnapshot asked for has ended, and the machine is reloaded.
  void FinishInstall(const SnapshotMeta& meta);

  void NoteWallClock(NodeId peer, WallMillis wall) { log_clock_.NoteWallClock(peer, wall); }
  // `report` has come with `message`, which is about to be fed.
  void NoteLogTime(const Message& message, const LogTimeReport& report);

  // See Node::ReadApplied.
  void ReadApplied(LogIndex begin, std::size_t count_max, std::size_t bytes_max, EntriesDone done);

  [[nodiscard]] ExportSource Export(ExportedLog wanted) const;
  void FillStatus(NodeStatus& status) const;

  [[nodiscard]] RequestId NextRequestId() { return RequestId(++last_request_id_); }

  [[nodiscard]] const Raft& raft() const { return raft_; }
  [[nodiscard]] Applier& applier() { return applier_; }
  [[nodiscard]] sm::Machine& machine() { return applier_.machine(); }
  // A snapshot is replacing the state.
  [[nodiscard]] bool installing() const { return installing_; }
  // This node's disk is writing the entries that commit next. False once a quorum has overtaken that disk.
  [[nodiscard]] bool IsStoringNextCommit() const;
  // The log has entries that are not committed.
  [[nodiscard]] bool committing() const;
  // Consensus would take on proposals of so many bytes more. Requires: leads().
  [[nodiscard]] bool HasRoomFor(std::size_t bytes) const;
  // Nothing is waiting to be fed.
  [[nodiscard]] bool drained() const { return inputs_.empty(); }
  [[nodiscard]] const RaftView& view() const { return view_; }
  [[nodiscard]] bool leads() const { return view_.leads; }
  [[nodiscard]] bool stopped() const { return stopped_; }
  // Number of applied entries; the first entry has index 0.
  [[nodiscard]] LogIndex applied_end() const { return applier_.applied_end(); }
  [[nodiscard]] const LogClock& log_clock() const { return log_clock_; }
  [[nodiscard]] const CommitWaits& commit_waits() const { return commit_waits_; }
  // The log time of an entry that is proposed now.
  [[nodiscard]] WallMillis IssueTime() { return log_clock_.Issue(raft_.membership()); }
  // Returns the payload of an entry that raises the seq at the time `now`: above `used`, above this state's seqs, and
  // above those that the source of its restore has recorded (sm/seq_raise.h).
  [[nodiscard]] std::string SeqRaise(WallMillis now, Seq used = {});

 private:
  // The time of a read that begins now (decision 0006).
  [[nodiscard]] WallMillis ReadTime();

  // Applier::Owner
  [[nodiscard]] bool IsAwaited(const LogId& entry) override { return listener_.IsAwaited(entry); }
  void OnApplied(std::span<const Entry> entries, std::span<sm::Applied> results) override;
  void Resume(io::Closure step) override;

  // Runs `first`, and then all inputs that wait. What is fed meanwhile waits too.
  void WorkOff(auto first);
  void ReportBusy();
  [[nodiscard]] CommitDelay CurrentWait() const;
  [[nodiscard]] std::optional<WallMillis> FirstUnappliedTime() const;
  void StampRead(Input& input);
  void RunStep(Input input);
  void RunOutput(Output out);
  void RefreshView();
  void NoteCommitted(const LogId& last);
  // Otherwise the commit point is written with the next entries.
  void WriteCommittedWhenQuiet();
  void Store(Persist persist);
  void NoteStored(const io::LogBatch& batch);
  void OnStored(PersistSeq seq, Instant issued, const std::expected<void, io::Error>& result);
  void Write(io::LogBatch batch, PersistSeq seq);
  void FailLog(const io::Error& error);
  void Load(const LoadEntries& load);
  void OnLoaded(const LoadEntries& load, std::expected<std::vector<Entry>, io::Error> result);
  void OnFirstWrite();
  void SendOrHold(std::vector<Outgoing> messages);
  void ReleaseHeld();
  void NoteChangeDone(MembershipDone done);
  void AnswerAppliedChanges();
  void ArmTimer();

  Context& context_;
  Raft raft_;
  Applier applier_;
  DriverListener& listener_;
  ClockGuard clock_guard_;
  LogClock log_clock_;
  CommitWaits commit_waits_;
  WallMillis read_time_;  // that this node has last given as the leader
  Timer tick_;
  RaftView view_;
  RaftView reported_view_;             // by the last OnView
  std::optional<NodeId> last_leader_;  // for counting changes
  StoredFacts stored_;
  std::optional<LogId> written_committed_;  // what the log store was last given
  SpaceLevel space_ = SpaceLevel::kEnough;  // that consensus was told
  std::optional<LogId> seen_committed_;     // when `quiet_` last fired
  Timer quiet_;
  bool awaits_quiet_ = false;
  PersistSeq issued_;
  PersistSeq durable_;
  std::deque<Input> inputs_;
  std::deque<Outgoing> held_;                                     // wait for their write, in order
  std::deque<std::pair<LogIndex, MembershipDone>> changes_done_;  // wait until so much is applied
  std::vector<io::LogBatch> start_writes_;                        // until Start
  std::size_t first_writes_ = 0;                                  // of Start, not durable yet
  std::function<void()> settled_;
  std::uint64_t last_request_id_ = 0;
  std::uint64_t leader_changes_ = 0;
  bool running_ = false;  // inside WorkOff
  bool is_busy_ = false;  // as consensus was told of the applier
  bool installing_ = false;
  bool stopped_ = false;
};

}  // namespace metasrv::node
