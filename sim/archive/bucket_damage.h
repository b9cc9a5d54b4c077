#pragma once

#include <optional>
#include <set>
#include <string>

#include "archive/names.h"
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
  // Whether an object may have been sound when it was checked, and lost afterwards.
  [[nodiscard]] bool has_struck() const { return has_struck_; }
  // The hidden objects return, as when a share is mounted again.
  void Unhide();
  void OnPut(const std::string& name) { corrupt_.erase(name); }

  [[nodiscard]] io::SimBucket::Objects SoundObjects() const;
  // The last entry of `history` that sound objects can restore.
  [[nodiscard]] std::optional<LogIndex> RestorableEnd(const archive::HistoryId& history) const;

 private:
  io::SimBucket& bucket_;
  Prng random_;
  std::set<std::string> corrupt_;
  io::SimBucket::Objects hidden_;
  bool has_struck_ = false;
};

}  // namespace metasrv::sim
