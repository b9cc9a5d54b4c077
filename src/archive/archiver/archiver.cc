#include "archive/archiver/archiver.h"

#include <algorithm>
#include <utility>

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
      retries_(context_, "archiving the log", options.upload_interval / kTicksPerUpload, options.upload_interval) {}

void Archiver::Start() { Tick(); }

void Archiver::Drain(std::function<void()> done) {
  on_drained_ = std::move(done);
  drain_timeout_.Set(context_.env.clock.Now() + std::min(context_.options.upload_interval, kDrainTimeout),
                     [this] { EndDrain(); });
  Step();
}

void Archiver::Stop() {
  // A former leader does not warn, since its successor uploads the same entries.
  if (term_ && IsBehind(context_.env.node.status())) {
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
  if (fulls_.Poll(status)) needed_ = status.last_applied.value().index;
  lineage_.Poll(term_ && cursor_ && fulls_.newest() ? std::optional(cursor_->history) : std::nullopt);
  if (is_busy_) return;
  if (on_drained_ && (!cursor_ || !retries_.error().empty())) return EndDrain();
  const Instant now = context_.env.clock.Now();
  if (cluster_ == ClusterId() || !retries_.may_try()) return;
  if (cursor_ && (!term_ || on_drained_)) return Ship();
  if (now >= survey_at_) return Survey();
  if (cursor_ && now >= upload_at_) Ship();
}

void Archiver::NoteNode(const node::NodeStatus& status) {
  const bool leads = status.raft.role == RoleName::kLeader && !status.quarantined;
  const auto term = leads ? std::optional(status.raft.hard_state.term) : std::nullopt;
  const bool is_other_cluster = std::exchange(cluster_, status.cluster) != status.cluster;
  if (is_other_cluster) head_.reset();
  if (std::exchange(term_, term) != term || is_other_cluster) {
    fulls_.Resign();
    // Another leader may have written meanwhile.
    if (term_ || is_other_cluster) {
      cursor_.reset();
      survey_at_ = Instant();
      HoldLog();
    }
  }
  if (!IsBehind(status)) behind_since_.reset();
  if (IsBehind(status) && !behind_since_) behind_since_ = context_.env.clock.Now();
}

// A result from before a change of the cluster or of the leadership is dropped.
template <class Value, class Then>
std::function<void(io::Result<Value>)> Archiver::BeginOperation(Then then) {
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
    return archive::Survey(bucket.store, cluster, known);
  };
  const auto then = [this, full = fulls_.newest()](const std::optional<Head>& head) { OnSurveyed(head, full); };
  context_.Run(context_.env.log_thread, survey, BeginOperation<std::optional<Head>>(then));
}

// `full_before`: the newest full backup that was complete when the listing began.
void Archiver::OnSurveyed(const std::optional<Head>& head, const std::optional<Mark>& full_before) {
  const Instant now = context_.env.clock.Now();
  survey_at_ = now + context_.options.survey_interval;
  head_ = head;
  if (!term_) retries_.Succeed();
  if (cursor_ && !IsCursorAt(head)) cursor_.reset();
  HoldLog();
  if (cursor_) {
    const bool has_full = head && head->history == cursor_->history && head->last_full;
    if (!has_full && full_before == fulls_.newest()) fulls_.OnLost();
  } else if (term_) {
    survey_at_ = now + context_.options.upload_interval;
    shipper_.Attach(cluster_, head, BeginOperation<std::optional<Cursor>>([this](const std::optional<Cursor>& cursor) {
                      if (cursor) OnAttached(*cursor);
                    }));
  }
}

// Not if objects have appeared that this node does not know of, or its own are gone.
bool Archiver::IsCursorAt(const std::optional<Head>& head) const {
  if (!head || head->history < cursor_->history) return !cursor_->is_log_object;
  if (head->history != cursor_->history) return false;
  return cursor_->is_log_object ? head->log_end && head->log_end->index == cursor_->last.index : !head->log_end;
}

void Archiver::OnAttached(const Cursor& cursor) {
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
  fulls_.Follow(cursor.history, newest_full);
  survey_at_ = context_.env.clock.Now() + context_.options.survey_interval;
  upload_at_ = Instant();
  HoldLog();
}

void Archiver::Ship() {
  upload_at_ = context_.env.clock.Now() + context_.options.upload_interval;
  const Cursor from = *cursor_;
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
  if (shipped.cursor && shipped.cursor->is_log_object) {
    if (!head_ || head_->history != shipped.cursor->history) head_ = Head{shipped.cursor->history, {}, {}, {}};
    head_->log_end = shipped.cursor->last;
  }
  if (shipped.has_more) upload_at_ = Instant();
  HoldLog();
  if (was_last && !shipped.has_more) EndDrain();
}

// The last archived entry stays too: it proves to this node, once it leads, that the history is its own.
void Archiver::HoldLog() {
  const auto tail = cursor_ ? cursor_->last : head_ ? head_->tail() : std::nullopt;
  context_.env.node.HoldLog(tail.value_or(Mark()).index);
}

WallMillis Archiver::ArchivedTime() const {
  const auto full = term_ && cursor_ ? fulls_.newest() : head_ ? head_->last_full : std::nullopt;
  const auto log = head_ ? head_->log_end : std::nullopt;
  return std::max(full.value_or(Mark()).time, log.value_or(Mark()).time);
}

bool Archiver::IsBehind(const node::NodeStatus& status) const { return status.log_time > ArchivedTime(); }

ArchiveStatus Archiver::status() const {
  ArchiveStatus status;
  status.is_writer = term_ && cursor_;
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
    const std::uint64_t now = std::max(context_.env.clock.WallNow(), context_.env.node.status().log_time).value();
    const auto waited = static_cast<std::uint64_t>((context_.env.clock.Now() - *behind_since_).millis());
    const std::uint64_t age = now - std::min(now, ArchivedTime().value());
    status.lag = Duration::Millis(static_cast<std::int64_t>(std::min(waited, age)));
  }
  status.error = retries_.error().empty() && term_ ? fulls_.error() : retries_.error();
  status.left_behind = lineage_.left_behind();
  status.failures = context_.failures;
  status.gaps = gaps_;
  status.uploaded_bytes = context_.uploaded_bytes;
  return status;
}

}  // namespace metasrv::archive
