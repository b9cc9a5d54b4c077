#pragma once

#include <optional>
#include <utility>

#include "archive/full_upload.h"
#include "archive/writer/context.h"
#include "io/task.h"

namespace metasrv::archive {

// Takes the leader's full backups when they are due, and applies the retention after each. It runs one job at a time.
class FullBackups {
 public:
  explicit FullBackups(ArchiverContext& context);

  // Starts to take backups for `history`, whose newest full backup is `newest`. Requires: no backup of another history
  // is running.
  void Follow(const HistoryId& history, const std::optional<Mark>& newest);
  // Stops taking backups, because this node no longer writes a history. A running backup is aborted.
  void Resign() { history_.reset(); }
  // Forgets a running backup without a further call to the bucket.
  void Stop() { upload_.Cancel(); }
  // Makes the next backup due now, even if a backup is running.
  void Demand() { is_demanded_ = true; }
  // Starts a backup if one is due, and returns true if it did. A scheduled backup waits for the read-back of the
  // previous backup and for the retention, which would otherwise starve when a backup takes longer than the interval.
  // No backup starts while `awaits_log` is true.
  bool Poll(const node::NodeStatus& status, bool is_reading_back, bool awaits_log);
  // Returns the backup that has completed since the last call, if any.
  [[nodiscard]] std::optional<FullBackup> TakeCompleted() { return std::exchange(completed_, std::nullopt); }

  // The history of the backup that is running.
  [[nodiscard]] const std::optional<HistoryId>& running() const { return running_; }
  [[nodiscard]] const std::optional<Mark>& newest() const { return newest_; }
  [[nodiscard]] const std::string& error() const;

 private:
  [[nodiscard]] bool IsDue(const node::NodeStatus& status) const;
  // `time` is the log time of the state.
  io::Task<> Upload(WallMillis time);
  void OnComplete(const FullBackup& full);
  void Expire();
  void FreeSpace();
  void RetryCleanup();

  ArchiverContext& context_;
  Retries upload_retries_;
  Retries expiry_retries_;
  Retries cleanup_retries_;
  std::optional<HistoryId> history_;
  std::optional<Mark> newest_;
  Instant due_at_;
  std::optional<HistoryId> running_;
  std::optional<FullBackup> completed_;
  bool is_demanded_ = false;
  bool must_expire_ = false;  // the retention has yet to run, or has more to delete
  bool is_deleting_ = false;
  // Whether old backups may be deleted early to free space. An early deletion that frees nothing clears this until the
  // next full backup completes.
  bool may_delete_early_ = true;
  io::TaskOwner upload_;
};

}  // namespace metasrv::archive
