#include "archive/writer/writer.h"

#include <string>
#include <utility>

#include "common/check.h"

namespace metasrv::archive::writer {
namespace {

Output::Line DescribeNewHistory(const Cursor& cursor) {
  const std::string begins =
      "history " + ShortName(cursor.history) + " begins at entry " + std::to_string(cursor.last.index.value());
  switch (cursor.history.reason) {
    case Reason::kFirst: break;
    case Reason::kGap:
      return {TraceKind::kWarning, begins +
                                       " after a gap: this node had purged entries that were not archived. Check the "
                                       "bucket, or raise backup.log_keep"};
    case Reason::kDiverged:
      return {TraceKind::kWarning,
              begins + ": the previous one has entries that this cluster lacks, as after a restore of older data"};
    case Reason::kRekey: return {TraceKind::kInfo, begins + ": the encryption key has changed"};
  }
  return {TraceKind::kInfo, begins};
}

// Returns true if the listed end of the log lies between `before` and `after`, the cursors at the start and at the end
// of the listing. Otherwise another node has written objects, or this node's objects are gone.
bool AgreesWithCursor(const std::optional<Head>& head, const Cursor& before, const Cursor& after) {
  if (!head || head->history < after.history) return !before.is_log_object;
  if (head->history != after.history) return false;
  if (!head->log_end) return !before.is_log_object;
  const LogIndex end = head->log_end->index;
  return after.is_log_object && end <= after.last.index && (!before.is_log_object || end >= before.last.index);
}

}  // namespace

Output Writer::Step(Instant now, const Input& input) {
  now_ = now;
  std::visit([this](const auto& event) { Handle(event); }, input);
  const bool is_leader_state = !std::holds_alternative<Following>(state_) && !std::holds_alternative<Draining>(state_);
  CHECK_EQ(is_leader_state, role_.leading_term.has_value());
  return std::exchange(out_, {});
}

std::optional<HistoryId> Writer::history() const {
  const auto* uploading = std::get_if<Uploading>(&state_);
  return uploading != nullptr ? std::optional(uploading->cursor.history) : std::nullopt;
}

bool Writer::OwesLogAfterRekey() const {
  const auto* uploading = std::get_if<Uploading>(&state_);
  if (uploading == nullptr) return false;
  const Cursor& cursor = uploading->cursor;
  return cursor.history.reason == Reason::kRekey && !cursor.is_log_object && cursor.last.index < uploading->needed;
}

// --- the node

// A new leadership discards the cursor, because another leader may have written since this node last led.
void Writer::Handle(const Role& role) {
  if (role == role_) return;
  const bool is_other_cluster = role.cluster != role_.cluster;
  role_ = role;
  out_.resigns = true;
  if (job_) job_->is_stale = true;
  if (is_other_cluster) head_.reset();
  if (role.leading_term || is_other_cluster) {
    ListAgain();
    HoldLog();
  } else if (const auto* uploading = std::get_if<Uploading>(&state_)) {
    state_ = Draining{uploading->cursor, uploading->needed};
  } else {
    state_ = Following{};
  }
}

void Writer::Handle(const FullBegan& began) {
  if (auto* uploading = std::get_if<Uploading>(&state_)) uploading->needed = began.last;
}

void Writer::Handle(const Tick& tick) {
  auto* uploading = std::get_if<Uploading>(&state_);
  if (uploading != nullptr && !uploading->recheck && now_ >= list_at_ && tick.may_recheck) {
    uploading->recheck = {++recheck_count_, uploading->cursor};
    out_.recheck = {recheck_count_, {role_.cluster, head_}};
  }
  if (job_) return;
  if (uploading != nullptr && uploading->recheck && uploading->recheck->head) EndRecheck(*uploading);
  const bool has_cursor = std::holds_alternative<Uploading>(state_) || std::holds_alternative<Draining>(state_);
  if (tick.is_stopping && (!has_cursor || tick.is_failing)) {
    out_.ends_drain = true;
  } else if (role_.cluster != ClusterId() && tick.may_retry) {
    BeginDueJob(tick);
  }
}

// --- jobs

void Writer::BeginDueJob(const Tick& tick) {
  if (const auto* draining = std::get_if<Draining>(&state_))
    return BeginJob(Upload{draining->cursor, draining->needed}, /*ends_drain=*/true);
  auto* uploading = std::get_if<Uploading>(&state_);
  if (uploading == nullptr) {
    if (now_ >= list_at_) BeginJob(List{role_.cluster, head_});
    return;
  }
  if (tick.fault && !tick.is_stopping) {
    out_.clears_fault = true;
    // No repair is needed while a full backup is running, because that backup begins a new chain.
    if (!tick.is_full_running) Repair(*tick.fault);
  }
  if (job_ || (now_ < uploading->upload_at && !tick.is_stopping)) return;
  uploading->upload_at = now_ + options_.upload_interval;
  BeginJob(Upload{uploading->cursor, uploading->needed}, /*ends_drain=*/tick.is_stopping);
}

void Writer::BeginJob(Job job, bool ends_drain) {
  CHECK(!job_);
  job_ = JobInFlight{ends_drain};
  out_.job = job;
}

std::optional<Writer::JobInFlight> Writer::EndJob() {
  const JobInFlight job = std::exchange(job_, std::nullopt).value();
  return job.is_stale ? std::nullopt : std::optional(job);
}

void Writer::Handle(const JobFailed& /*failed*/) {
  if (!EndJob()) return;
  if (std::holds_alternative<Attaching>(state_)) state_ = Listing{};
  if (std::holds_alternative<Draining>(state_)) state_ = Following{};
}

// --- listing and attaching

void Writer::ListAgain() {
  state_ = role_.leading_term ? State(Listing{}) : State(Following{});
  list_at_ = Instant();
}

void Writer::Handle(const Listed& listed) {
  if (!EndJob()) return;
  head_ = listed.head;
  HoldLog();
  if (!role_.leading_term) {
    list_at_ = now_ + options_.listing_interval;
    out_.clears_error = true;
    return;
  }
  list_at_ = now_ + options_.upload_interval;  // the time of the retry if the node cannot attach
  state_ = Attaching{};
  BeginJob(Attach{role_.cluster, head_});
}

void Writer::Handle(const Attached& attached) {
  if (!EndJob()) return;
  CHECK(std::holds_alternative<Attaching>(state_));
  state_ = Listing{};
  if (!attached.cursor) return;
  const Cursor& cursor = *attached.cursor;
  CHECK_EQ(cursor.history.cluster, role_.cluster);
  // A running full backup of another history may finish first. A bucket that is too slow for the log causes one gap
  // after another, and would otherwise never receive a full backup.
  if (attached.running_full && attached.running_full != cursor.history) return;
  const bool is_new = !head_ || head_->history != cursor.history;
  if (is_new) out_.log = DescribeNewHistory(cursor);
  if (is_new && cursor.history.reason == Reason::kGap) ++gap_count_;
  const std::optional<Mark> newest_full = is_new ? std::nullopt : head_->last_full;
  const bool is_rekey = is_new && cursor.history.reason == Reason::kRekey;
  state_ = Uploading{cursor, is_rekey ? attached.applied : newest_full.value_or(Mark()).index};
  list_at_ = now_ + options_.listing_interval;
  out_.adopts = {cursor, newest_full};
  HoldLog();
}

void Writer::Handle(const Rechecked& rechecked) {
  auto* uploading = std::get_if<Uploading>(&state_);
  if (uploading != nullptr && uploading->recheck && uploading->recheck->number == rechecked.number)
    uploading->recheck->head = rechecked.head;
}

// Compares the result of a recheck with the cursor. Requires: no upload is in flight, so that the cursor covers every
// object that this node has written.
void Writer::EndRecheck(Uploading& uploading) {
  CHECK(!job_);
  const Uploading::PendingRecheck recheck = std::exchange(uploading.recheck, std::nullopt).value();
  const io::Result<std::optional<Head>>& listed = recheck.head.value();
  if (!listed) {
    out_.recheck_outcome = std::unexpected(listed.error());
    return;
  }
  out_.recheck_outcome.emplace();
  const std::optional<Head>& head = *listed;
  const Cursor cursor = uploading.cursor;
  if (!AgreesWithCursor(head, recheck.before, cursor)) return ListAgain();
  list_at_ = now_ + options_.listing_interval;
  if (head && head->history == cursor.history) head_ = head;
  if (head_ && cursor.is_log_object) head_->log_end = cursor.last;
}

// --- uploading

void Writer::Handle(const Uploaded& uploaded) {
  const std::optional<JobInFlight> job = EndJob();
  if (!job) return;
  const Shipped& shipped = uploaded.shipped;
  auto* uploading = std::get_if<Uploading>(&state_);
  auto* draining = std::get_if<Draining>(&state_);
  if (!shipped.cursor) {
    ListAgain();
  } else if (uploading != nullptr) {
    uploading->cursor = *shipped.cursor;
    if (shipped.has_more) uploading->upload_at = Instant();
  } else if (draining != nullptr && shipped.has_more) {
    draining->cursor = *shipped.cursor;
  } else {
    state_ = Following{};
  }
  if (shipped.object) NoteUploaded(*shipped.object);
  HoldLog();
  out_.clears_error = true;
  out_.ends_drain = job->ends_drain && !shipped.has_more;
}

void Writer::Repair(const ChainFault& fault) {
  const LogIndex hole = fault.hole ? fault.hole->last.index : LogIndex();
  if (now_ < repair_at_ && hole <= last_hole_) return;
  repair_at_ = now_ + options_.listing_interval;
  last_hole_ = hole;
  out_.counts_failure = true;
  if (fault.hole) return BeginJob(Upload{*fault.hole, fault.needed, /*is_repair=*/true});
  out_.log = {TraceKind::kWarning, "the newest full backup is missing or corrupt; taking another one"};
  out_.demands_full = true;
}

void Writer::Handle(const Repaired& repaired) {
  if (!EndJob()) return;
  const Shipped& shipped = repaired.shipped;
  const std::string loss =
      "the log object after entry " + std::to_string(last_hole_.value()) + " is missing or corrupt";
  if (!shipped.object) {
    out_.log = {TraceKind::kWarning, loss + ", and this node has purged its entries; taking a full backup"};
    out_.demands_full = true;
    ++gap_count_;
    return;
  }
  out_.log = {TraceKind::kWarning, loss + "; uploaded its entries again"};
  Cursor& cursor = std::get<Uploading>(state_).cursor;
  if (shipped.object->last.index > cursor.last.index) cursor = shipped.cursor.value();
  NoteUploaded(*shipped.object);
}

void Writer::NoteUploaded(const LogObject& log) {
  if (!head_ || head_->history != log.history) head_ = Head{log.history, {}, {}, {}};
  if (!head_->log_end || head_->log_end->index < log.last.index) head_->log_end = log.last;
  out_.uploaded = log;
}

// Decides which entries the node must not purge. A node that knows no end of the archive keeps its whole log.
void Writer::HoldLog() {
  if (const auto* uploading = std::get_if<Uploading>(&state_)) {
    out_.hold = uploading->cursor.last.index;
  } else if (const auto* draining = std::get_if<Draining>(&state_)) {
    out_.hold = draining->cursor.last.index;
  } else {
    out_.hold = head_.and_then(&Head::tail).value_or(Mark()).index;
  }
}

}  // namespace metasrv::archive::writer
