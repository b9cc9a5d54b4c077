#pragma once

#include <cstdint>

namespace metasrv::archive {

// Tracks an operator's request for a full backup, until a backup that began after the request has been written and read
// back. The Archiver drives it.
class BackupRequest {
 public:
  // `count` is NodeStatus::backup_orders, which grows with each request.
  void NoteCount(std::uint64_t count) {
    if (count != count_) stage_ = Stage::kDue;
    count_ = count;
  }
  void OnBackupBegan() {
    if (stage_ != Stage::kNone) stage_ = Stage::kRunning;
  }
  void OnBackupWritten() {
    if (stage_ == Stage::kRunning) stage_ = Stage::kWritten;
  }
  void OnBackupReadBack() {
    if (stage_ == Stage::kWritten) stage_ = Stage::kNone;
  }
  // Makes a pending request due again. The leader may now write another history, for which an earlier backup does not
  // count.
  void Restart() {
    if (stage_ != Stage::kNone) stage_ = Stage::kDue;
  }
  void Cancel() { stage_ = Stage::kNone; }

  [[nodiscard]] bool is_due() const { return stage_ == Stage::kDue; }
  [[nodiscard]] bool IsPending(std::uint64_t count) const { return stage_ != Stage::kNone || count != count_; }

 private:
  enum class Stage : std::uint8_t { kNone, kDue, kRunning, kWritten };

  Stage stage_ = Stage::kNone;
  std::uint64_t count_ = 0;
};

}  // namespace metasrv::archive
