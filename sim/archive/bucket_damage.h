#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/archive/names.h"
#include "common/prng.h"
#include "io/sim/bucket/sim_bucket.h"

namespace metasrv::sim {

// Deletes, corrupts and hides the objects of a bucket, and is the model of what can still be restored.
class BucketDamage {
 public:
  // `bucket` outlives this.
  BucketDamage(io::SimBucket& bucket, Prng random) : bucket_(bucket), random_(random) {}

  // Damages any log object or part of a full backup. With `history`, one that a restore of its end may need. Returns
  // what it has done; empty if there is no such object.
  std::string Strike(const std::optional<archive::HistoryId>& history = std::nullopt);
  // Corrupts an object that the store has just acknowledged, so that no reader has ever found it sound.
  void Spoil(const std::string& name);
  // Hides what an unfinished copy lacks: the large objects, or all from some name on. Returns as Strike does.
  std::string HideHalf();
  // Deletes the oldest full backup, as a lifecycle rule does, and perhaps the log up to it. Returns as Strike does.
  std::string LoseOldest(bool with_log);
  // The hidden objects return, as when a share is mounted again.
  void Unhide();
  void OnPut(const std::string& name) { corrupt_.erase(name); }

  [[nodiscard]] io::SimBucket::Objects SoundObjects() const;
  // The entries from `from` to `to`.
  struct Range {
    LogIndex from;
    LogIndex to;
    std::vector<archive::Mark> log_ends{};  // within it
  };
  // What sound objects of `history` can restore, from each full backup. `deleted` counts as present.
  [[nodiscard]] std::vector<Range> Restorable(const archive::HistoryId& history, const std::string& deleted = "") const;
  // The last entry of `history` that sound objects can restore.
  [[nodiscard]] std::optional<LogIndex> RestorableEnd(const archive::HistoryId& history) const;

 private:
  io::SimBucket& bucket_;
  Prng random_;
  std::set<std::string> corrupt_;
  io::SimBucket::Objects hidden_;
};

}  // namespace metasrv::sim
