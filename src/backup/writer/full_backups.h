#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "backup/archive/full_upload.h"
#include "backup/writer/context.h"

namespace metasrv::archive {

// A leader's full backups: takes one when it is due, and then applies the retention. One job at a time.
class FullBackups {
 public:
  explicit FullBackups(ArchiverContext& context);

  // This node writes `history` from now on, whose newest full backup is `newest`. Requires: no backup of another
  // history is running.
  void Follow(const HistoryId& history, const std::optional<Mark>& newest);
  // It writes none any more. A running backup is aborted.
  void Resign() { history_.reset(); }
  // The next backup is due now, even if one is running.
  void Demand() { is_demanded_ = true; }
  // Begins a backup if one is due. True: it has begun. A scheduled one waits for the read-back of the last one and for
  // the retention, which would otherwise starve when a backup takes longer than the interval.
  // No backup begins while it `awaits_log`.
  bool Poll(const node::NodeStatus& status, bool is_reading_back, bool awaits_log);
  // A backup that has been completed since the last call.
  [[nodiscard]] std::optional<FullBackup> TakeCompleted() { return std::exchange(completed_, std::nullopt); }

  // The history of the backup that is running.
  [[nodiscard]] const std::optional<HistoryId>& running() const { return running_; }
  [[nodiscard]] const std::optional<Mark>& newest() const { return newest_; }
  [[nodiscard]] const std::string& error() const;

 private:
  using Upload = std::shared_ptr<FullUpload>;

  [[nodiscard]] bool IsDue(const node::NodeStatus& status) const;
  void Begin(const node::NodeStatus& status);
  void Continue(const Upload& upload);
  void Abort(const Upload& upload);
  void OnComplete(const FullBackup& full);
  void Expire();
  void MakeRoom();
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
  bool must_expire_ = false;
  bool is_deleting_ = false;
  bool may_make_room_ = true;  // false from an early deletion that has freed nothing until the next full backup
};

}  // namespace metasrv::archive
