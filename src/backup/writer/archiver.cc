#include "backup/writer/archiver.h"

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace metasrv::archive {
namespace {

// The archiver polls the node, so that it adds nothing to the path of a write.
constexpr std::int64_t kTicksPerUpload = 8;
constexpr Duration kDrainTimeout = Duration::Seconds(2);

std::string Explain(const HistoryId& history, LogIndex index) {
  std::string begins = "history " + ShortName(history) + " begins at entry " + std::to_string(index.value());
  switch (history.reason) {
    case Reason::kFirst: break;
    case Reason::kGap:
      return begins + " after a gap: this node had purged entries that were not archived. Check the bucket, or raise " +
             "backup.log_keep";
    case Reason::kDiverged:
      return begins + ": the previous one has entries that this cluster lacks, as after a restore of older data";
    case Reason::kRekey: return begins + ": the encryption key has changed";
  }
  return begins;
}

}  // namespace

Archiver::Archiver(const ArchiverOptions& options, ArchiverEnvironment environment)
    : context_{options, environment},
      retries_(context_, "archiving the log", options.upload_interval / kTicksPerUpload, options.upload_interval),
      recheck_retries_(context_, "archiving the log", options.upload_interval, options.survey_interval) {}

void Archiver::Start() { Tick(); }

void Archiver::Drain(std::function<void()> done) {
  on_drained_ = std::move(done);
  drain_timeout_.Set(context_.env.clock.Now() + std::min(context_.options.upload_interval, kDrainTimeout),
                     [this] { EndDrain(); });
  Step();
}

void Archiver::Stop() {
  // A former leader does not warn, since its successor uploads the same entries.
  if (term_ && context_.env.node.status().log_time > ArchivedTime()) {
    context_.Log(TraceKind::kWarning,
                 "stopping before the last writes are archived. Keep raft_dir until a leader has uploaded them");
  }
  term_.reset();
  tick_.Cancel();
  context_.lifetime.End();
  EndDrain();
}

void Archiver::EndDrain() {
  drain_timeout_.Cancel();
  if (on_drained_) std::exchange(on_drained_, nullptr)();
}

void Archiver::Tick() {
  tick_.Set(context_.env.clock.Now() + context_.options.upload_interval / kTicksPerUpload, [this] { Tick(); });
  Step();
}

void Archiver::Step() {
  const node::NodeStatus status = context_.env.node.status();
  if (status.stopped) return Stop();
  NoteNode(status);
  PollFullBackups(status);
  const auto history = term_ && cursor_ ? std::optional(cursor_->history) : std::nullopt;
  watch_.Poll(fulls_.newest() ? history : std::nullopt);
  merger_.Poll(history);
  auditor_.Poll();
  const Instant now = context_.env.clock.Now();
  if (history && !recheck_ && now >= survey_at_ && recheck_retries_.may_try()) BeginRecheck();
  if (is_busy_) return;
  if (recheck_ && recheck_->head) EndRecheck();
  if (on_drained_ && (!cursor_ || !retries_.error().empty())) return EndDrain();
  if (cluster_ == ClusterId() || !retries_.may_try()) return;
  if (cursor_ && (!term_ || on_drained_)) return Ship();
  if (!cursor_) return now >= survey_at_ ? Survey() : void();
  if (const auto fault = auditor_.TakeFault(); fault && Repair(*fault)) return;
  if (now >= upload_at_) Ship();
}

void Archiver::PollFullBackups(const node::NodeStatus& status) {
  if (const auto full = fulls_.TakeCompleted()) {
    auditor_.OnCompleted(*full);
    if (order_ == Order::kBegun) order_ = Order::kWritten;
  }
  if (std::exchange(orders_, status.backup_orders) != status.backup_orders) order_ = Order::kGiven;
  if (!term_ || (order_ == Order::kWritten && auditor_.is_newest_full_sound())) order_ = Order::kNone;
  if (order_ == Order::kGiven) fulls_.Demand();
  // A successor continues a history without log objects from its full backup. So a new key's history gets the entries
  // since the previous one first, or they would stay out of the archive.
  const bool awaits_log = cursor_ && cursor_->history.reason == Reason::kRekey && !fulls_.newest() &&
                          !cursor_->is_log_object && cursor_->last.index < needed_;
  if (!fulls_.Poll(status, auditor_.is_reading_back_full(), awaits_log)) return;
  needed_ = status.last_applied.value().index;
  if (order_ != Order::kNone) order_ = Order::kBegun;
}

void Archiver::NoteNode(const node::NodeStatus& status) {
  const bool leads = status.raft.role == RoleName::kLeader && !status.quarantined;
  const auto term = leads ? std::optional(status.raft.hard_state.term) : std::nullopt;
  const bool is_other_cluster = std::exchange(cluster_, status.cluster) != status.cluster;
  if (is_other_cluster) head_.reset();
  if (std::exchange(term_, term) != term || is_other_cluster) {
    fulls_.Resign();
    auditor_.Resign();
    recheck_.reset();
    // Another leader may have written meanwhile.
    if (term_ || is_other_cluster) {
      cursor_.reset();
      survey_at_ = Instant();
      HoldLog();
    }
  }
  const bool is_behind = status.log_time > RestorableTime();
  behind_since_ = is_behind ? std::optional(behind_since_.value_or(context_.env.clock.Now())) : std::nullopt;
}

// A result from before a change of the cluster or of the leadership is dropped.
template <class Value, class Then>
std::function<void(io::Result<Value>)> Archiver::BeginOperation(Then then) {
  CHECK(!is_busy_);
  is_busy_ = true;
  return [this, cluster = cluster_, term = term_, then = std::move(then)](const io::Result<Value>& result) {
    is_busy_ = false;
    NoteNode(context_.env.node.status());
    if (!result) retries_.Fail(result.error());
    if (result && cluster == cluster_ && term == term_) then(*result);
    // Later, because the node may be calling.
    tick_.Set(context_.env.clock.Now(), [this] { Tick(); });
  };
}

void Archiver::Survey() {
  const auto survey = [cluster = cluster_, known = head_](const Bucket& bucket) {
    return archive::ListHead(bucket.store, cluster, known);
  };
  context_.Run(context_.env.log_thread, survey,
               BeginOperation<std::optional<Head>>([this](const std::optional<Head>& head) { OnSurveyed(head); }));
}

void Archiver::OnSurveyed(const std::optional<Head>& head) {
  survey_at_ = context_.env.clock.Now() + (term_ ? context_.options.upload_interval : context_.options.survey_interval);
  head_ = head;
  HoldLog();
  if (!term_) return retries_.Succeed();
  shipper_.Attach(cluster_, head, BeginOperation<std::optional<Cursor>>([this](const std::optional<Cursor>& cursor) {
                    if (cursor) OnAttached(*cursor);
                  }));
}

void Archiver::BeginRecheck() {
  recheck_ = std::make_shared<Recheck>(Recheck{cursor_.value()});
  const auto survey = [cluster = cluster_, known = head_](const Bucket& bucket) {
    return archive::ListHead(bucket.store, cluster, known);
  };
  context_.Run(context_.env.check_thread, survey,
               [recheck = recheck_](io::Result<std::optional<Head>> head) { recheck->head = std::move(head); });
}

// Requires: no upload is in flight, so the cursor has passed every object of this node.
void Archiver::EndRecheck() {
  CHECK(!is_busy_);
  const std::shared_ptr<Recheck> recheck = std::exchange(recheck_, nullptr);
  const io::Result<std::optional<Head>>& head = recheck->head.value();
  if (!head) return recheck_retries_.Fail(head.error());
  recheck_retries_.Succeed();
  if (!cursor_) return;
  if (IsCursorAt(*head, recheck->before)) {
    survey_at_ = context_.env.clock.Now() + context_.options.survey_interval;
    if (*head && head->value().history == cursor_->history) head_ = *head;
    if (head_ && cursor_->is_log_object) head_->log_end = cursor_->last;
    return;
  }
  cursor_.reset();
  survey_at_ = Instant();
}

// Not if objects have appeared that this node does not know of, or its own are gone.
bool Archiver::IsCursorAt(const std::optional<Head>& head, const Cursor& before) const {
  if (!head || head->history < cursor_->history) return !before.is_log_object;
  if (head->history != cursor_->history) return false;
  if (!head->log_end) return !before.is_log_object;
  const LogIndex end = head->log_end->index;
  return cursor_->is_log_object && end <= cursor_->last.index && (!before.is_log_object || end >= before.last.index);
}

bool Archiver::Repair(const Auditor::Fault& fault) {
  const Instant now = context_.env.clock.Now();
  const LogIndex end = fault.hole ? fault.hole->last.index : LogIndex();
  if (fulls_.running() || (now < repair_at_ && end <= repaired_end_)) return false;
  repair_at_ = now + context_.options.survey_interval;
  repaired_end_ = end;
  ++context_.failures;
  if (!fault.hole) {
    context_.Log(TraceKind::kWarning, "the newest full backup is missing or corrupt; taking another one");
    fulls_.Demand();
    return false;
  }
  const std::string loss = "the log object after entry " + std::to_string(end.value()) + " is missing or corrupt";
  shipper_.Ship(*fault.hole, fault.needed, BeginOperation<LogShipper::Shipped>([this, loss](const auto& shipped) {
    if (shipped.object) {
      context_.Log(TraceKind::kWarning, loss + "; uploaded its entries again");
      if (cursor_ && shipped.object->last.index > cursor_->last.index) cursor_ = shipped.cursor;
      return OnUploaded(*shipped.object);
    }
    context_.Log(TraceKind::kWarning, loss + ", and this node has purged its entries; taking a full backup");
    ++gaps_;
    fulls_.Demand();
  }));
  return true;
}

void Archiver::OnAttached(const Cursor& cursor) {
  CHECK(term_);
  CHECK_EQ(cursor.history.cluster, cluster_);
  // A bucket that is too slow for the log causes gap after gap. It still gets full backups, if each may finish.
  if (fulls_.running() && fulls_.running() != cursor.history) return;
  const bool is_new = !head_ || head_->history != cursor.history;
  if (is_new) {
    const bool is_loss = cursor.history.reason == Reason::kGap || cursor.history.reason == Reason::kDiverged;
    context_.Log(is_loss ? TraceKind::kWarning : TraceKind::kInfo, Explain(cursor.history, cursor.last.index));
    if (cursor.history.reason == Reason::kGap) ++gaps_;
  }
  const auto newest_full = is_new ? std::nullopt : head_->last_full;
  cursor_ = cursor;
  needed_ = newest_full.value_or(Mark()).index;
  if (is_new && cursor.history.reason == Reason::kRekey)
    needed_ = context_.env.node.status().last_applied.value().index;
  fulls_.Follow(cursor.history, newest_full);
  auditor_.Follow(cursor, newest_full);
  recheck_.reset();
  if (order_ != Order::kNone) order_ = Order::kGiven;
  survey_at_ = context_.env.clock.Now() + context_.options.survey_interval;
  upload_at_ = Instant();
  HoldLog();
}

void Archiver::Ship() {
  upload_at_ = context_.env.clock.Now() + context_.options.upload_interval;
  const Cursor from = *cursor_;
  CHECK_EQ(from.history.cluster, cluster_);
  const bool is_last = !term_ || on_drained_;
  // A former leader has one attempt, since its successor uploads the same entries.
  if (!term_) cursor_.reset();
  shipper_.Ship(from, needed_, BeginOperation<LogShipper::Shipped>([this, is_last](const auto& shipped) {
                  OnShipped(shipped, is_last);
                }));
}

void Archiver::OnShipped(const LogShipper::Shipped& shipped, bool was_last) {
  retries_.Succeed();
  if (term_ || shipped.has_more) cursor_ = shipped.cursor;
  if (!shipped.cursor) survey_at_ = Instant();
  if (shipped.object) OnUploaded(*shipped.object);
  if (shipped.has_more) upload_at_ = Instant();
  HoldLog();
  if (was_last && !shipped.has_more) EndDrain();
}

void Archiver::OnUploaded(const LogObject& log) {
  if (!head_ || head_->history != log.history) head_ = Head{log.history, {}, {}, {}};
  if (!head_->log_end || head_->log_end->index < log.last.index) head_->log_end = log.last;
  auditor_.OnUploaded(log);
  merger_.OnUploaded();
}

// The last command up to the archive's end stays too: its time proves to this node, once it leads, that the history is
// its own. A cursor has passed that proof.
void Archiver::HoldLog() {
  const auto tail = cursor_ ? cursor_->last : head_ ? head_->tail() : std::nullopt;
  const std::uint64_t search = ++hold_searches_;
  if (cursor_ || !tail) return context_.env.node.HoldLog(tail.value_or(Mark()).index);
  const LogIndex applied = context_.env.node.status().last_applied.value_or(LogId()).index;
  shipper_.FindCommand(std::min(tail->index, applied), [this, search](LogIndex command, WallMillis) {
    if (search == hold_searches_) context_.env.node.HoldLog(command);
  });
}

WallMillis Archiver::ArchivedTime() const {
  const auto full = term_ && cursor_ ? fulls_.newest() : head_ ? head_->last_full : std::nullopt;
  const auto log = head_ ? head_->log_end : std::nullopt;
  return std::max(full.value_or(Mark()).time, log.value_or(Mark()).time);
}

// A follower does not check the chain.
WallMillis Archiver::RestorableTime() const {
  return auditor_.has_listed() ? auditor_.restorable().value_or(Mark()).time : ArchivedTime();
}

std::string Archiver::FirstError() const {
  if (!term_) return retries_.error();
  for (const std::string* error :
       {&retries_.error(), &fulls_.error(), &recheck_retries_.error(), &auditor_.error(), &merger_.error()}) {
    if (!error->empty()) return *error;
  }
  return "";
}

ArchiveStatus Archiver::status() const {
  const node::NodeStatus node = context_.env.node.status();
  ArchiveStatus status;
  // term_ is as old as the last tick.
  status.is_writer = term_ && cursor_ && node.raft.role == RoleName::kLeader;
  if (status.is_writer) {
    status.history = cursor_->history;
    if (fulls_.newest()) status.full_time = fulls_.newest()->time;
  } else if (head_) {
    status.history = head_->history;
    if (head_->last_full) status.full_time = head_->last_full->time;
  }
  if (head_ && head_->history == status.history) status.end = head_->tail();
  status.is_full_running = fulls_.running().has_value();
  if (behind_since_) {
    // Under continuous writes a node is always behind, by the age of the newest archived command.
    const std::uint64_t now = std::max(context_.env.clock.WallNow(), node.log_time).value();
    const auto waited = static_cast<std::uint64_t>((context_.env.clock.Now() - *behind_since_).millis());
    const std::uint64_t age = now - std::min(now, RestorableTime().value());
    status.lag = Duration::Millis(static_cast<std::int64_t>(std::min(waited, age)));
  }
  status.error = FirstError();
  status.restorable = auditor_.restorable();
  status.is_full_ordered = order_ != Order::kNone || orders_ != node.backup_orders;
  status.early_deletions = context_.early_deletions;
  status.shortfalls = watch_.shortfalls();
  status.failures = context_.failures;
  status.gaps = gaps_;
  status.uploaded_bytes = context_.uploaded_bytes;
  return status;
}

}  // namespace metasrv::archive
