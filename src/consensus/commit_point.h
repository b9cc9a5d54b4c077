#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "common/check.h"
#include "consensus/types.h"

namespace metasrv {

// Tracks for RaftCore how far the log is committed, and how far the committed entries have been emitted, that is,
// passed to the state machine. Neither index ever decreases (thesis §3.5). No entry is emitted while a snapshot is
// being installed, while the state is quarantined as corrupt (docs/decisions/0022), or while the state machine is busy
// with earlier entries.
class CommitPoint {
 public:
  explicit CommitPoint(LogIndex end) : end_(end), emitted_end_(end) {}

  [[nodiscard]] LogIndex end() const { return end_; }
  [[nodiscard]] LogIndex emitted_end() const { return emitted_end_; }
  // Advances the commit index to `end`. Returns false if that much is already committed.
  [[nodiscard]] bool Raise(LogIndex end) {
    if (end <= end_) return false;
    end_ = end;
    return true;
  }

  [[nodiscard]] bool MayEmit() const { return !installing_ && !is_quarantined_; }
  [[nodiscard]] bool CanEmitNow() const { return MayEmit() && !is_busy_; }
  void SetBusy(bool busy) { is_busy_ = busy; }
  void Emitted(LogIndex end) { emitted_end_ = std::max(emitted_end_, end); }

  // Committed entries that are no longer in memory are loaded from disk, one read at a time. Returns false if a read
  // is already in progress.
  [[nodiscard]] bool BeginLoad() {
    if (is_loading_) return false;
    is_loading_ = true;
    return true;
  }
  void EndLoad() {
    CHECK(is_loading_);
    is_loading_ = false;
  }

  [[nodiscard]] bool is_installing() const { return installing_.has_value(); }
  void BeginInstall(SnapshotMeta state) { installing_ = std::move(state); }
  // Ends the installation, and with it any quarantine. Requires: `state` was passed to BeginInstall.
  void EndInstall(const SnapshotMeta& state) {
    CHECK(installing_ == state);
    installing_.reset();
    is_quarantined_ = false;
  }

  [[nodiscard]] bool is_quarantined() const { return is_quarantined_; }
  void Quarantine() { is_quarantined_ = true; }

 private:
  friend class StateDigest;  // the model checker hashes the private fields
  LogIndex end_;
  LogIndex emitted_end_;
  bool is_loading_ = false;
  std::optional<SnapshotMeta> installing_;
  bool is_quarantined_ = false;
  bool is_busy_ = false;
};

}  // namespace metasrv
