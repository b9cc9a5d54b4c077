#include "node/driver/raft_driver.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "node/wire.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "sm/seq_raise.h"

namespace metasrv::node {
namespace {

// Without writes for so long, the commit point is written by itself.
constexpr Duration kQuiet = Duration::Seconds(1);

RaftView ViewOf(const Raft& raft) { return {raft.leads(), raft.term(), raft.leader(), raft.successor()}; }

// First what only the store holds, then what is in memory.
class FrozenLog final : public io::EntryCursor {
 public:
  FrozenLog(std::unique_ptr<io::EntryCursor> stored, std::vector<Entry> cached)
      : stored_(std::move(stored)), cached_(std::move(cached)) {}

  std::optional<Entry> Next() override {
    if (stored_) {
      if (auto entry = stored_->Next()) return entry;
      stored_.reset();
    }
    return cached_.Next();
  }

 private:
  std::unique_ptr<io::EntryCursor> stored_;
  io::VectorCursor cached_;
};

}  // namespace

RaftDriver::RaftDriver(Context& context, DriverListener& listener, RecoveredDisk disk, StoredFacts stored,
                       std::vector<io::LogBatch> start_writes)
    : context_(context),
      raft_(context.options.raft, std::move(disk.recovered), context.Now(), Prng(context.env.random_seed).Fork("raft")),
      applier_(context, raft_, disk.import_point, *this),
      listener_(listener),
      clock_guard_(context.env.clock, context.options.raft),
      log_clock_(context.id(), context.env.clock, std::max(disk.log_time, applier_.machine().log_time().value()),
                 context.options.raft.election_timeout_max),
      tick_(context.env.loop),
      stored_(stored),
      written_committed_(stored_.committed),
      quiet_(context.env.loop),
      start_writes_(std::move(start_writes)) {
  view_ = ViewOf(raft_);
  // An answer to a question of an earlier incarnation may still be on its way; it must not answer one of this.
  const auto now = static_cast<std::uint64_t>(context_.Now().micros());
  last_request_id_ = MixHash(Prng(context_.env.random_seed).Fork("requests").Next(), now);
}

void RaftDriver::Start(std::function<void()> settled) {
  first_writes_ = start_writes_.size();
  settled_ = std::move(settled);
  for (io::LogBatch& batch : std::exchange(start_writes_, {})) Write(std::move(batch), PersistSeq(0));
  ArmTimer();
  if (first_writes_ == 0) std::exchange(settled_, nullptr)();
}

void RaftDriver::StoreDirectory(Incarnation id, const io::DirectoryRecord& record, std::function<void()> then) {
  CHECK_EQ(first_writes_, 0U);
  first_writes_ = 1;
  settled_ = [this, id, then = std::move(then)] {
    if (id != raft_.incarnation()) Feed(RenameDisk{id});
    then();
  };
  io::LogBatch batch;
  batch.incarnation = id;
  batch.record = record;
  Write(std::move(batch), PersistSeq(0));
}

void RaftDriver::FinishInstall(const SnapshotMeta& meta) {
  installing_ = false;
  NoteCommitted(*meta.last);
  log_clock_.Note(applier_.machine().log_time().value());
  listener_.OnInstalled(meta);
  Feed(SnapshotInstalled{meta});
}

void RaftDriver::Stop() {
  stopped_ = true;
  tick_.Cancel();
  quiet_.Cancel();
  inputs_.clear();
  held_.clear();
  applier_.Drop();
}

void RaftDriver::Fail(const Exit& exit) {
  if (stopped_) return;
  Stop();
  listener_.OnFatal(exit);
}

std::string RaftDriver::SeqRaise(WallMillis now, Seq used) {
  const Seq recorded(sm::ReadImport(context_.env.state_store).seq_used());
  return sm::Serialize(sm::SeqRaise(std::max({used, recorded, machine().last_seq()}), now));
}

bool RaftDriver::HasRoomFor(std::size_t bytes) const { return raft_.HasRoomFor(bytes); }

bool RaftDriver::committing() const { return raft_.commit_end() < raft_.log().end(); }

bool RaftDriver::IsStoringNextCommit() const {
  return raft_.commit_end() <= raft_.durable_end() && raft_.durable_end() < raft_.log().end();
}

void RaftDriver::WorkOff(auto first) {
  CHECK(!running_);
  running_ = true;
  first();
  while (!inputs_.empty()) {
    while (!inputs_.empty()) {
      Input next = std::move(inputs_.front());
      inputs_.pop_front();
      RunStep(std::move(next));
    }
    if (stopped_) break;
    if (!installing_) applier_.Speculate();
    if (std::exchange(reported_view_, view_) != view_) listener_.OnView(view_);
    listener_.OnQuiet();
  }
  running_ = false;
  if (leads()) commit_waits_.Enter(CurrentWait(), context_.Now());
  if (!stopped_) ArmTimer();
}

CommitDelay RaftDriver::CurrentWait() const {
  if (applier_.is_busy()) return CommitDelay::kApply;
  return raft_.durable_end() <= applied_end() ? CommitDelay::kLogWrite : CommitDelay::kPeer;
}

void RaftDriver::Feed(Input input) {
  if (stopped_) return;
  inputs_.push_back(std::move(input));
  if (!running_) WorkOff([] {});
}

// Consensus takes a step even if the applier is busy again, so that the listener's OnQuiet follows.
void RaftDriver::Resume(io::Closure step) {
  WorkOff([&] {
    step();
    is_busy_ = applier_.is_busy();
    Feed(StateBusy{is_busy_});
  });
}

void RaftDriver::ReportBusy() {
  if (std::exchange(is_busy_, applier_.is_busy()) != applier_.is_busy()) Feed(StateBusy{is_busy_});
}

void RaftDriver::OnApplied(std::span<const Entry> entries, std::span<sm::Applied> results) {
  if (raft_.leads()) Feed(StateApplied{applied_end()});
  for (std::size_t i = 0; i < entries.size() && !stopped_; ++i) listener_.OnApplied(entries[i], results[i]);
  if (!stopped_) listener_.OnBatchApplied();
}

void RaftDriver::RunStep(Input input) {
  if (const SpaceLevel space = listener_.CheckSpace(); std::exchange(space_, space) != space) {
    RunOutput(raft_.Step(context_.Now(), DiskSpace{space}));
    if (stopped_) return;
  }
  if (const auto jump = clock_guard_.Check(raft_.next_deadline())) {
    RunOutput(raft_.Step(context_.Now(), *jump));
    if (stopped_) return;
  }
  if (raft_.leads()) StampRead(input);
  RunOutput(raft_.Step(context_.Now(), std::move(input)));
}

// Log time must not go back after a leader change. Heartbeats carry the latest read time to a quorum, and vote
// responses pass it to the next leader.
void RaftDriver::NoteLogTime(const Message& message, const LogTimeReport& report) {
  if (std::holds_alternative<VoteResponse>(message)) log_clock_.Inherit(report);
  if (std::holds_alternative<AppendRequest>(message) && TermOf(message) >= raft_.term()) log_clock_.Follow(report);
}

void RaftDriver::StampRead(Input& input) {
  if (auto* read = std::get_if<Read>(&input)) read->time = ReadTime();
  auto* received = std::get_if<Received>(&input);
  if (received != nullptr && std::holds_alternative<ReadIndexRequest>(received->message))
    received->read_time = ReadTime();
}

// An unapplied entry finds, and may renew, the records that are alive at its time. So no read may have a later time.
WallMillis RaftDriver::ReadTime() {
  const std::optional<WallMillis> unapplied = FirstUnappliedTime();
  if (!raft_.leads()) return unapplied.value_or(log_clock_.Peek(raft_.membership()));
  read_time_ = std::max(read_time_, unapplied ? *unapplied : IssueTime());
  return read_time_;
}

// 0: there may be such an entry, and its time is not at hand.
std::optional<WallMillis> RaftDriver::FirstUnappliedTime() const {
  const Log& log = raft_.log();
  if (!inputs_.empty() || applied_end() < log.cached_begin()) return WallMillis();
  for (LogIndex index = applied_end(); index < log.end(); index = index.Next()) {
    const Entry& entry = log.At(index);
    if (entry.kind == EntryKind::kNormal) return WallMillis(sm::PeekTime(*entry.payload).value_or(0));
  }
  return std::nullopt;
}

// Any callback may stop the node; what is left of the output is then void.
void RaftDriver::RunOutput(Output out) {
  for (const TraceEvent& event : out.trace) {
    context_.Emit(event);
    listener_.OnTrace(event);
  }
  RefreshView();
  for (const Proposed& proposed : out.proposed) listener_.OnProposed(proposed);
  if (!out.committed.empty()) NoteCommitted(out.committed.back().id);
  if (!stopped_ && out.persist) Store(std::move(*out.persist));
  if (!stopped_) SendOrHold(std::move(out.messages));
  // An append brings a follower new entries and the commit of earlier ones. The leader waits only for the new ones.
  if (!stopped_ && out.persist && !out.committed.empty()) context_.env.log_store.BeginNow();
  if (!stopped_ && !out.committed.empty()) {
    if (leads()) commit_waits_.Enter(CommitDelay::kApply, context_.Now());
    applier_.Apply(std::move(out.committed));
  }
  ReportBusy();
  if (stopped_) return;
  for (const ReadReady& read : out.reads) listener_.OnReadReady(read);
  AnswerAppliedChanges();
  for (MembershipDone& done : out.membership_done) NoteChangeDone(std::move(done));
  for (const LoadEntries& load : out.loads) Load(load);
  for (const TransferDone& done : out.transfer_done) listener_.OnTransferDone(done);
  for (const NodeId to : out.cancel_snapshots) listener_.OnCancelSnapshot(to);
  for (const SendSnapshot& send : out.send_snapshots) listener_.OnSendSnapshot(send);
  if (out.contradicted) listener_.OnContradicted(*out.contradicted);
  if (stopped_ || !out.install_snapshot) return;
  applier_.Drop();
  ReportBusy();
  installing_ = true;
  listener_.OnInstallSnapshot(*out.install_snapshot);
}

void RaftDriver::RefreshView() {
  const RaftView now = ViewOf(raft_);
  if (now == view_) return;
  if (now.leader && now.leader != last_leader_) {
    ++leader_changes_;
    last_leader_ = now.leader;
  }
  // Its read indexes cover all earlier terms, and its own entries will carry at least this time.
  if (now.leads && (!view_.leads || now.term != view_.term)) read_time_ = IssueTime();
  view_ = now;
}

// What was imported may be ahead of what this node knows to be committed.
void RaftDriver::NoteCommitted(const LogId& last) {
  if (!stored_.committed || stored_.committed->index < last.index) stored_.committed = last;
  if (!std::exchange(awaits_quiet_, true)) quiet_.Set(context_.Now() + kQuiet, [this] { WriteCommittedWhenQuiet(); });
}

// After a restart, a node shows entries beyond its stored commit index only once there is a leader.
void RaftDriver::WriteCommittedWhenQuiet() {
  awaits_quiet_ = stored_.committed != written_committed_;
  if (!awaits_quiet_) return;
  const bool is_quiet = std::exchange(seen_committed_, stored_.committed) == stored_.committed && durable_ == issued_;
  if (!is_quiet) return quiet_.Set(context_.Now() + kQuiet, [this] { WriteCommittedWhenQuiet(); });
  awaits_quiet_ = false;
  io::LogBatch batch;
  batch.committed = written_committed_ = stored_.committed;
  listener_.OnLogWrite({});
  context_.env.log_store.Write(std::move(batch), context_.lifetime.Guard([this](const auto& result) {
    if (stopped_) return;
    result ? listener_.OnLogWritten() : FailLog(result.error());
  }));
}

void RaftDriver::Store(Persist persist) {
  io::LogBatch batch;
  batch.hard_state = persist.hard_state;
  batch.reset_to = persist.reset_to;
  batch.truncate_from = persist.truncate_from;
  batch.purge_to = persist.purge_to;
  const bool carries_committed = persist.hard_state || !persist.append.empty();
  if (carries_committed && stored_.committed && stored_.committed != written_committed_) {
    batch.committed = written_committed_ = stored_.committed;
  }
  if (!persist.append.empty() || persist.reset_to) {
    const auto start = std::exchange(stored_.reset_later, std::nullopt);
    if (!batch.reset_to) batch.reset_to = start;
  }
  batch.append = std::move(persist.append);
  NoteStored(batch);
  issued_ = persist.seq;
  Write(std::move(batch), persist.seq);
}

void RaftDriver::Write(io::LogBatch batch, PersistSeq seq) {
  listener_.OnLogWrite(batch.append);
  context_.env.log_store.Write(std::move(batch),
                               context_.lifetime.Guard([this, seq, issued = context_.Now()](const auto& result) {
                                 OnStored(seq, issued, result);
                               }));
}

void RaftDriver::NoteStored(const io::LogBatch& batch) {
  if (batch.hard_state) stored_.hard_state = batch.hard_state;
  if (batch.reset_to) stored_.purged = batch.reset_to;
  if (batch.purge_to) stored_.purged = batch.purge_to;
  for (const Entry& entry : batch.append) {
    if (entry.kind == EntryKind::kNormal) log_clock_.Note(sm::PeekTime(*entry.payload).value_or(0));
  }
}

void RaftDriver::OnStored(PersistSeq seq, Instant issued, const std::expected<void, io::Error>& result) {
  if (stopped_) return;
  if (!result) return FailLog(result.error());
  context_.Measure(Stage::kPersist, issued);
  listener_.OnLogWritten();
  if (seq == PersistSeq(0)) return OnFirstWrite();  // consensus does not know of it
  durable_ = std::max(durable_, seq);
  ReleaseHeld();
  Feed(Persisted{seq});
}

void RaftDriver::FailLog(const io::Error& error) {
  Fail({ExitReason::kLogFailed, "log store: " + std::string(io::ToString(error.kind)) + ": " + error.detail,
        error.kind});
}

void RaftDriver::Load(const LoadEntries& load) {
  context_.env.log_store.Read(load.begin, load.end, load.bytes_max, context_.lifetime.Guard([this, load](auto result) {
    OnLoaded(load, std::move(result));
  }));
}

void RaftDriver::OnLoaded(const LoadEntries& load, std::expected<std::vector<Entry>, io::Error> result) {
  if (stopped_) return;
  if (!result) return FailLog(result.error());
  // What waits to be applied is durable and is not purged before it was.
  const bool missing = !load.peer && result->empty() && raft_.emitted_end() == load.begin;
  if (missing) {
    const std::string text = "log store: entry " + std::to_string(load.begin.value()) + " is missing";
    return Fail({ExitReason::kLogFailed, text, io::ErrorKind::kCorrupt});
  }
  Feed(EntriesLoaded{load.peer, load.begin, std::move(*result)});
}

void RaftDriver::ReadApplied(LogIndex begin, std::size_t count_max, std::size_t bytes_max, EntriesDone done) {
  if (stopped_) return;
  const Log& log = raft_.log();
  const LogIndex end = std::min({applied_end(), log.end(), LogIndex(begin.value() + count_max)});
  if (begin < log.begin() || begin >= end) return done({});
  if (begin >= log.cached_begin()) return done(log.Slice(begin, end.value() - begin.value(), bytes_max));
  auto on_read = [this, done = std::move(done)](io::Result<std::vector<Entry>> entries) mutable {
    if (stopped_) return;
    if (!entries) return FailLog(entries.error());
    done(std::exchange(*entries, {}));
  };
  context_.env.log_store.Read(begin, std::min(end, log.cached_begin()), bytes_max,
                              context_.lifetime.Guard(std::move(on_read)));
}

// What is not in memory is durable, so the store has it. What is in memory may not have reached the store.
ExportSource RaftDriver::Export(ExportedLog wanted) const {
  const Log& log = raft_.log();
  const LogIndex unapplied = std::clamp(EndOf(applier_.machine().last_applied()), log.begin(), log.end());
  const LogIndex begin = wanted == ExportedLog::kAll ? log.begin() : unapplied;
  const LogIndex middle = std::max(begin, log.cached_begin());
  auto on_disk = begin < middle ? context_.env.log_store.Scan(begin, middle) : nullptr;
  auto entries = std::make_unique<FrozenLog>(std::move(on_disk), log.Slice(middle, SIZE_MAX, SIZE_MAX));
  return {context_.id(),
          stored_.hard_state,
          stored_.committed,
          stored_.purged,
          std::move(entries),
          context_.env.state_store.NewSnapshot(),
          raft_.membership().HasVoterBesides(context_.id())};
}

void RaftDriver::FillStatus(NodeStatus& status) const {
  status.raft = raft_.status();
  status.committed = stored_.committed;
  status.last_applied = applier_.machine().last_applied();
  status.last_seq = applier_.machine().last_seq().value();
  status.is_seq_raise_due = applier_.machine().is_seq_raise_due();
  status.record_count = applier_.machine().row_counts().records;
  status.log_time = applier_.machine().log_time();
  status.next_log_time = log_clock_.Peek(raft_.membership());
  status.state_hash = applier_.machine().state_hash();
  if (auto applied = FromStored(applier_.machine().last_applied(), applier_.machine().last_membership())) {
    status.applied_membership = std::move(applied->membership);
    status.applied_membership_id = applied->membership_id;
  }
  status.log = context_.env.log_store.Stats();
  status.log_cached_items = raft_.log().end().value() - raft_.log().cached_begin().value();
  status.log_cached_bytes = raft_.log().cached_bytes();
  status.leader_changes = leader_changes_;
  status.installing = installing_;
  status.stopped = stopped_;
}

// A node sends nothing before its id and directory id are durable: peers must not rely on an id that a crash erases.
void RaftDriver::OnFirstWrite() {
  CHECK_GT(first_writes_, 0U);
  if (--first_writes_ > 0) return;
  ReleaseHeld();
  std::exchange(settled_, nullptr)();
}

void RaftDriver::SendOrHold(std::vector<Outgoing> messages) {
  for (Outgoing& message : messages) {
    if (first_writes_ == 0 && message.after <= durable_) {
      listener_.OnSend(message.to, message.message);
    } else {
      held_.push_back(std::move(message));
    }
  }
}

void RaftDriver::ReleaseHeld() {
  while (first_writes_ == 0 && !held_.empty() && held_.front().after <= durable_) {
    const Outgoing message = std::move(held_.front());
    held_.pop_front();
    listener_.OnSend(message.to, message.message);
  }
}

// The caller must see its change on this node, so the answer waits for an applier that is busy.
void RaftDriver::NoteChangeDone(MembershipDone done) {
  const LogIndex commit_end = raft_.commit_end();
  const bool must_wait = done.result == MembershipResult::kDone && applied_end() < commit_end;
  if (!must_wait) return listener_.OnMembershipDone(done);
  changes_done_.emplace_back(commit_end, std::move(done));
}

void RaftDriver::AnswerAppliedChanges() {
  while (!changes_done_.empty() && changes_done_.front().first <= applied_end()) {
    const MembershipDone done = std::move(changes_done_.front().second);
    changes_done_.pop_front();
    listener_.OnMembershipDone(done);
  }
}

void RaftDriver::ArmTimer() {
  const Instant deadline = raft_.next_deadline();
  if (deadline == Instant::Never()) return;
  // A deadline that moved back is noticed when the timer fires: re-arming for every message would cost more.
  tick_.SetAtLatest(deadline, [this] {
    if (context_.Now() >= raft_.next_deadline()) {
      Feed(Tick{});
    } else {
      ArmTimer();
    }
  });
}

}  // namespace metasrv::node
