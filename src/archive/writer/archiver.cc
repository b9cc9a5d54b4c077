#include "archive/writer/archiver.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <variant>

namespace metasrv::archive {
namespace {

// The archiver polls the node this many times per upload interval. Polling adds no work to the write path.
constexpr std::int64_t kTicksPerUpload = 8;
constexpr Duration kDrainTimeout = Duration::Seconds(2);

io::Result<std::optional<Head>> ListIn(const writer::List& list, const Bucket& bucket) {
  return ListHead(bucket.store, list.cluster, list.known);
}

}  // namespace

Archiver::Archiver(const ArchiverOptions& options, ArchiverEnvironment environment)
    : context_{options, environment},
      retries_(context_, "archiving the log", options.upload_interval / kTicksPerUpload, options.upload_interval),
      recheck_retries_(context_, "archiving the log", options.upload_interval, options.listing_interval) {}

void Archiver::Start() { Tick(); }

void Archiver::Drain(std::function<void()> done) {
  on_drained_ = std::move(done);
  drain_timeout_.Set(context_.env.clock.Now() + std::min(context_.options.upload_interval, kDrainTimeout),
                     [this] { EndDrain(); });
  Poll();
}

void Archiver::Stop() {
  // A former leader does not warn, since its successor uploads the same entries.
  if (writer_.role().leading_term && context_.env.node.status().log_time > ArchivedTime()) {
    context_.Log(TraceKind::kWarning,
                 "stopping before the last writes are archived. Keep raft_dir until a leader has uploaded them");
  }
  std::ignore = writer_.Step(context_.env.clock.Now(), writer::Role{writer_.role().cluster, std::nullopt});
  tick_.Cancel();
  fulls_.Stop();
  context_.lifetime.End();
  EndDrain();
}

void Archiver::EndDrain() {
  drain_timeout_.Cancel();
  if (on_drained_) std::exchange(on_drained_, nullptr)();
}

void Archiver::Tick() {
  tick_.Set(context_.env.clock.Now() + context_.options.upload_interval / kTicksPerUpload, [this] { Tick(); });
  Poll();
}

void Archiver::Poll() {
  const node::NodeStatus status = context_.env.node.status();
  if (status.stopped) return Stop();
  ObserveNode(status);
  PollFullBackups(status);
  watch_.Poll(fulls_.newest() ? writer_.history() : std::nullopt);
  merger_.Poll(writer_.history());
  auditor_.Poll();
  Feed(writer::Tick{.is_stopping = on_drained_ != nullptr,
                    .is_failing = !retries_.error().empty(),
                    .may_retry = retries_.may_try(),
                    .may_recheck = recheck_retries_.may_try(),
                    .is_full_running = fulls_.running().has_value(),
                    .fault = auditor_.fault()});
}

void Archiver::PollFullBackups(const node::NodeStatus& status) {
  if (const auto full = fulls_.TakeCompleted()) {
    auditor_.OnCompleted(*full);
    backup_request_.OnBackupWritten();
  }
  backup_request_.NoteCount(status.backup_orders);
  if (auditor_.is_newest_full_intact()) backup_request_.OnBackupReadBack();
  if (!writer_.role().leading_term) backup_request_.Cancel();
  if (backup_request_.is_due()) fulls_.Demand();
  const bool awaits_log = !fulls_.newest() && writer_.OwesLogAfterRekey();
  const bool has_begun = fulls_.Poll(status, auditor_.is_reading_back_full(), awaits_log);
  if (!has_begun) return;
  Feed(writer::FullBegan{status.last_applied.value().index});
  backup_request_.OnBackupBegan();
}

void Archiver::ObserveNode(const node::NodeStatus& status) {
  const bool leads = status.raft.role == RoleName::kLeader && !status.quarantined;
  Feed(writer::Role{status.cluster, leads ? std::optional(status.raft.hard_state.term) : std::nullopt});
  const bool is_behind = status.log_time > RestorableTime();
  behind_since_ = is_behind ? std::optional(behind_since_.value_or(context_.env.clock.Now())) : std::nullopt;
}

// --- the Writer's output

// The job is started last, because it may complete within this call.
void Archiver::Feed(const writer::Input& input) {
  const writer::Output out = writer_.Step(context_.env.clock.Now(), input);
  if (out.resigns) {
    fulls_.Resign();
    auditor_.Resign();
  }
  if (out.recheck) Run(*out.recheck);
  if (out.recheck_outcome) recheck_retries_.Note(*out.recheck_outcome);
  if (out.clears_error) retries_.Succeed();
  if (out.clears_fault) auditor_.ForgetFault();
  if (out.counts_failure) ++context_.failures;
  if (out.log) context_.Log(out.log->level, out.log->text);
  if (out.adopts) {
    fulls_.Follow(out.adopts->cursor.history, out.adopts->newest_full);
    auditor_.Follow(out.adopts->cursor, out.adopts->newest_full);
    backup_request_.Restart();
  }
  if (out.uploaded) {
    auditor_.OnUploaded(*out.uploaded);
    merger_.OnUploaded();
  }
  if (out.demands_full) fulls_.Demand();
  if (out.hold) HoldLog(*out.hold);
  if (out.ends_drain) EndDrain();
  if (out.job) std::visit([this](const auto& job) { Run(job); }, *out.job);
}

template <class Value, class ToInput>
std::function<void(io::Result<Value>)> Archiver::OnJobEnd(ToInput to_input) {
  return [this, to_input](const io::Result<Value>& result) {
    ObserveNode(context_.env.node.status());
    if (!result) retries_.Fail(result.error());
    Feed(result ? writer::Input(to_input(*result)) : writer::JobFailed{});
    // The next job starts from a timer instead of here, because the node itself may be running this callback.
    tick_.Set(context_.env.clock.Now(), [this] { Tick(); });
  };
}

void Archiver::Run(const writer::List& list) {
  context_.Run(context_.env.log_thread, std::bind_front(ListIn, list),
               OnJobEnd<std::optional<Head>>([](const std::optional<Head>& head) { return writer::Listed{head}; }));
}

void Archiver::Run(const writer::Attach& attach) {
  const auto to_input = [this](const std::optional<Cursor>& cursor) {
    const LogId applied = context_.env.node.status().last_applied.value_or(LogId());
    return writer::Attached{cursor, applied.index, fulls_.running()};
  };
  shipper_.Attach(attach.cluster, attach.head, OnJobEnd<std::optional<Cursor>>(to_input));
}

void Archiver::Run(const writer::Upload& upload) {
  const auto to_input = [is_repair = upload.is_repair](const Shipped& shipped) {
    return is_repair ? writer::Input(writer::Repaired{shipped}) : writer::Uploaded{shipped};
  };
  shipper_.Ship(upload.from, upload.needed, OnJobEnd<Shipped>(to_input));
}

void Archiver::Run(const writer::Recheck& recheck) {
  context_.Run(context_.env.check_thread, std::bind_front(ListIn, recheck.list),
               [this, number = recheck.number](const io::Result<std::optional<Head>>& head) {
                 Feed(writer::Rechecked{number, head});
               });
}

void Archiver::HoldLog(LogIndex end) {
  const std::uint64_t number = ++hold_count_;
  const LogIndex applied = context_.env.node.status().last_applied.value_or(LogId()).index;
  shipper_.FindCommand(std::min(end, applied), [this, number](const LogShipper::LastCommand& command) {
    if (number == hold_count_) context_.env.node.HoldLog(command.index);
  });
}

// --- status

WallMillis Archiver::ArchivedTime() const {
  const Head head = writer_.head().value_or(Head());
  const std::optional<Mark> full = writer_.history() ? fulls_.newest() : head.last_full;
  return std::max(full.value_or(Mark()).time, head.log_end.value_or(Mark()).time);
}

// A follower does not audit the chain, so it assumes that everything archived is restorable.
WallMillis Archiver::RestorableTime() const {
  return auditor_.has_listed() ? auditor_.restorable().value_or(Mark()).time : ArchivedTime();
}

std::string Archiver::FirstError() const {
  if (!writer_.role().leading_term) return retries_.error();
  for (const std::string* error :
       {&retries_.error(), &fulls_.error(), &recheck_retries_.error(), &auditor_.error(), &merger_.error()}) {
    if (!error->empty()) return *error;
  }
  return "";
}

ArchiveStatus Archiver::status() const {
  const node::NodeStatus node = context_.env.node.status();
  ArchiveStatus status;
  const std::optional<Head>& head = writer_.head();
  // The node's role is checked too, because the Writer's role is only as recent as the last tick.
  status.is_writer = writer_.history() && node.raft.role == RoleName::kLeader;
  if (status.is_writer) {
    status.history = writer_.history();
    if (fulls_.newest()) status.full_time = fulls_.newest()->time;
  } else if (head) {
    status.history = head->history;
    if (head->last_full) status.full_time = head->last_full->time;
  }
  if (head && head->history == status.history) status.end = head->tail();
  status.is_full_running = fulls_.running().has_value();
  if (behind_since_) {
    // Under continuous writes the archive is always behind, so the lag is capped at the age of the newest restorable
    // command.
    const std::uint64_t now = std::max(context_.env.clock.WallNow(), node.log_time).value();
    const auto waited = static_cast<std::uint64_t>((context_.env.clock.Now() - *behind_since_).millis());
    const std::uint64_t age = now - std::min(now, RestorableTime().value());
    status.lag = Duration::Millis(static_cast<std::int64_t>(std::min(waited, age)));
  }
  status.error = FirstError();
  status.restorable = auditor_.restorable();
  status.is_full_requested = backup_request_.IsPending(node.backup_orders);
  status.early_deletions = context_.early_deletions;
  status.restorable_since = watch_.restorable_since();
  status.shortfalls = watch_.shortfalls();
  status.failures = context_.failures;
  status.gaps = writer_.gap_count();
  status.uploaded_bytes = context_.uploaded_bytes;
  return status;
}

}  // namespace metasrv::archive
