#include "archive/writer/full_backups.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include "archive/writer/retention.h"
#include "io/await.h"

namespace metasrv::archive {

FullBackups::FullBackups(ArchiverContext& context)
    : context_(context),
      upload_retries_(SlowRetries(context, "the full backup")),
      expiry_retries_(SlowRetries(context, "deleting expired objects")),
      cleanup_retries_(SlowRetries(context, "aborting unfinished uploads")) {}

void FullBackups::Follow(const HistoryId& history, const std::optional<Mark>& newest) {
  if (history_ == history) return;
  history_ = history;
  newest_ = newest;
  completed_.reset();
  is_demanded_ = false;
  must_expire_ = newest.has_value();
  if (!newest) return;
  const std::uint64_t now = context_.env.node.status().next_log_time.value();
  const std::int64_t interval = context_.options.full_interval.millis();
  const std::uint64_t age = std::min(now - std::min(now, newest->time.value()), static_cast<std::uint64_t>(interval));
  due_at_ = context_.env.clock.Now() + Duration::Millis(interval - static_cast<std::int64_t>(age));
}

bool FullBackups::Poll(const node::NodeStatus& status, bool is_reading_back, bool awaits_log) {
  if (!history_ || running_ || is_deleting_) return false;
  if (context_.lacks_space && may_delete_early_ && expiry_retries_.may_try()) {
    FreeSpace();
    return false;
  }
  const bool expires = must_expire_ && expiry_retries_.may_try();
  const bool waits = (is_reading_back || expires) && newest_ && !is_demanded_;
  if (IsDue(status) && !waits && !awaits_log && upload_retries_.may_try()) {
    upload_.Start(Upload(status.next_log_time));
    return true;
  }
  // If no backup is due, an earlier error is obsolete: the failed upload has arrived after all, or another leader has
  // taken a backup since.
  if (!IsDue(status)) upload_retries_.Succeed();
  if (expires) {
    Expire();
  } else if (!cleanup_retries_.error().empty() && cleanup_retries_.may_try()) {
    RetryCleanup();
  }
  return false;
}

const std::string& FullBackups::error() const {
  for (const Retries* retries : {&upload_retries_, &expiry_retries_}) {
    if (!retries->error().empty()) return retries->error();
  }
  return cleanup_retries_.error();
}

bool FullBackups::IsDue(const node::NodeStatus& status) const {
  if (!newest_ || is_demanded_ || context_.env.clock.Now() >= due_at_) return true;
  const std::uint64_t entries_max = std::max(context_.options.full_after_entries, status.snapshot_rows.total());
  return EndOf(status.last_applied).value() > newest_->index.value() + entries_max;
}

io::Task<> FullBackups::Upload(WallMillis time) {
  running_ = history_;
  is_demanded_ = false;
  due_at_ = context_.env.clock.Now();
  io::Executor& thread = context_.env.full_thread;
  // The unfinished uploads of crashed leaders are aborted first, because they occupy space that no listing shows.
  const auto [cleanup, upload] = co_await io::InBackground(
      thread, [bucket = context_.env.bucket, history = *history_, state = context_.env.node.LocalState().value(), time,
               tag = context_.random.Next()] {
        return std::pair(bucket.store.AbortUploads(FullPrefixOf(history)),
                         std::make_shared<FullUpload>(bucket, history, state, time, tag));
      });
  cleanup_retries_.Note(cleanup);
  while (history_ == running_) {
    const std::uint64_t before = upload->uploaded_bytes();
    const io::Result<bool> is_complete = co_await io::InBackground(
        thread, [upload, bytes = context_.options.full_step_bytes] { return upload->Step(bytes); });
    context_.uploaded_bytes += upload->uploaded_bytes() - before;
    if (!is_complete) {
      upload_retries_.Fail(is_complete.error());
      break;
    }
    if (*is_complete) co_return OnComplete(upload->full());
  }
  // A failure is ignored, because the next backup of the history aborts all unfinished uploads.
  std::ignore = co_await io::InBackground(thread, [upload] { return upload->Abort(); });
  running_.reset();
}

void FullBackups::OnComplete(const FullBackup& full) {
  upload_retries_.Succeed();
  context_.lacks_space = false;
  may_delete_early_ = true;
  context_.Log(TraceKind::kInfo, "wrote the full backup " + NameOf(full));
  const bool is_current_history = running_ == history_;
  running_.reset();
  if (!is_current_history) return;
  newest_ = full.at;
  completed_ = full;
  due_at_ = due_at_ + context_.options.full_interval;
  must_expire_ = true;
}

void FullBackups::Expire() {
  is_deleting_ = true;
  const auto expire = [history = *history_, now = context_.env.clock.WallNow(),
                       options = context_.options](const Bucket& bucket) {
    return ExpireSome(bucket.store, history, now, options, std::bind_front(CheckChecksums, bucket));
  };
  context_.Run(context_.env.full_thread, expire, [this](const io::Result<bool>& has_more) {
    is_deleting_ = false;
    expiry_retries_.Note(has_more);
    must_expire_ = has_more.value_or(true);
  });
}

// Deletes only the oldest backup. The next write shows whether that has freed enough space.
void FullBackups::FreeSpace() {
  is_deleting_ = true;
  const auto expire = [history = *history_, options = context_.options](const Bucket& bucket) {
    return ExpireOldest(bucket.store, history, options, std::bind_front(CheckChecksums, bucket));
  };
  context_.Run(context_.env.full_thread, expire, [this](const io::Result<std::optional<EarlyDeletion>>& deleted) {
    is_deleting_ = false;
    if (!deleted) expiry_retries_.Fail(deleted.error());
    must_expire_ |= !deleted;  // the next successful Expire clears the error
    context_.lacks_space = false;
    if (!deleted) return;
    expiry_retries_.Succeed();
    if (const std::optional<EarlyDeletion>& early = *deleted) {
      may_delete_early_ = early->has_freed_space;
      context_.Log(TraceKind::kWarning, "the storage is full: deleted the oldest full backup, " + NameOf(early->full) +
                                            ", and its log. " +
                                            (may_delete_early_ ? "Add space, or shorten backup.retention"
                                                               : "That freed no space, so the others stay. Add space"));
      ++context_.early_deletions;
    }
  });
}

void FullBackups::RetryCleanup() {
  is_deleting_ = true;
  const auto abort = [history = *history_](const Bucket& bucket) {
    return bucket.store.AbortUploads(FullPrefixOf(history));
  };
  context_.Run(context_.env.full_thread, abort, [this](const io::Result<void>& aborted) {
    is_deleting_ = false;
    cleanup_retries_.Note(aborted);
  });
}

}  // namespace metasrv::archive
