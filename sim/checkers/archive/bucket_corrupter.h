#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "archive/names.h"
#include "common/prng.h"
#include "io/sim/bucket/sim_bucket.h"

namespace metasrv::sim {

// Deletes, corrupts and hides objects of the simulated bucket on behalf of faults. It also computes what the remaining
// intact objects can restore, which the archive's checker compares with the leader's claims.
class BucketCorrupter {
 public:
  // `bucket` must outlive this object.
  BucketCorrupter(io::SimBucket& bucket, Prng random) : bucket_(bucket), random_(random) {}

  // Deletes, hides or corrupts a random log object or part of a full backup. With `history`, it chooses an object that
  // a restore of that history's end may need. Returns a description for the trace, or an empty string if there is no
  // such object.
  std::string Strike(const std::optional<archive::HistoryId>& history = std::nullopt);
  // Corrupts an object right after its upload was acknowledged, so that no reader has ever seen it intact.
  void CorruptUpload(const std::string& name);
  // Hides the objects that an unfinished copy of the bucket would lack: the full backups, or all objects from a random
  // name on. Returns a description for the trace, or an empty string if the bucket is empty.
  std::string HideUncopiedObjects();
  // Deletes the oldest full backup, as a bucket's lifecycle rule would. `with_log` also deletes the log objects up to
  // that backup. Returns a description for the trace, or an empty string if there is no full backup.
  std::string DeleteOldestBackup(bool with_log);
  // Brings the hidden objects back, as when a network share is mounted again.
  void Unhide();
  void OnPut(const std::string& name) { corrupt_.erase(name); }

  [[nodiscard]] io::SimBucket::Objects IntactObjects() const;
  // A restorable range of entries. Both ends are inclusive.
  struct Range {
    LogIndex from;
    LogIndex to;
    std::vector<archive::Mark> log_ends{};  // The last entry of each log object in the range.
  };
  // Returns, for each intact full backup of `history`, the range that intact objects can restore from it. The object
  // named `deleted` counts as present.
  [[nodiscard]] std::vector<Range> Restorable(const archive::HistoryId& history, const std::string& deleted = "") const;
  // Returns the last entry of `history` that intact objects can restore.
  [[nodiscard]] std::optional<LogIndex> RestorableEnd(const archive::HistoryId& history) const;

 private:
  io::SimBucket& bucket_;
  Prng random_;
  std::set<std::string> corrupt_;
  io::SimBucket::Objects hidden_;
};

}  // namespace metasrv::sim
