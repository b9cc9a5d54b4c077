#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "log.pb.h"
#include "sm/store.h"

namespace metasrv::sm {

// The newest leader epochs of a log. An epoch is the range of entries that one leader wrote in one term. Epochs are
// kept after their entries are purged, so that nodes can check whether two logs belong to the same history
// (docs/decisions/0051).
//
// After disks were rolled back, a node can lead the same term twice. To distinguish the two, an epoch also has a mark:
// the index and the log time of its first entry that has a time.
class Epochs {
 public:
  // Creates the epochs of an empty log.
  Epochs() = default;
  // Loads the epochs of the entries that `state` has applied. If an older version has applied the last entry, only that
  // entry is known.
  [[nodiscard]] static Epochs Load(const Reader& state);
  // Returns nullopt if the epochs in `message` are out of order.
  [[nodiscard]] static std::optional<Epochs> FromProto(const pb::Epochs& message);
  // Serializes the epochs, except those that end before entry `from`.
  [[nodiscard]] pb::Epochs ToProto(LogIndex from = {}) const;

  // Adds an entry, which replaces all entries from its index on. `command` is empty unless the entry is a normal entry.
  void Append(const LogId& id, std::string_view command);
  // Returns true if the epochs must be stored with the entry `id`: either Append would change more than the end index,
  // or Load needs the current end index to trust the stored epochs.
  [[nodiscard]] bool MustRecord(const LogId& id) const;

  // Returns an entry of `follower` that the leader with these epochs should have but lacks, or nullopt if there is none
  // as far as both epoch lists reach back. `commit_end` is the end of the follower's committed entries. Requires: the
  // follower's term is not above the leader's.
  [[nodiscard]] std::optional<LogId> FindDivergence(const Epochs& follower, LogIndex commit_end) const;
  // Returns true if this log is known to contain every entry of `other`.
  [[nodiscard]] bool Covers(const Epochs& other) const;
  // Returns the log time of the log's first write, or 0 unless the epochs reach back to entry 0.
  [[nodiscard]] std::uint64_t FirstWriteMillis() const;

 private:
  struct Mark {
    LogIndex index;
    std::uint64_t time_ms = 0;

    friend bool operator==(const Mark&, const Mark&) = default;
  };
  struct Epoch {
    LogId first;
    bool is_partial = false;  // the epoch may begin before `first`, and never gets a mark
    std::optional<Mark> mark = {};

    [[nodiscard]] bool awaits_mark() const { return !is_partial && !mark; }
  };

  [[nodiscard]] LogIndex EndOf(const Epoch& epoch) const;
  // Returns false only if the log is known to lack the entry.
  [[nodiscard]] bool MayContain(const LogId& id) const;
  // Returns an index at which two epochs of the same leader and term provably differ. Marks are compared only below
  // `shared_end`.
  [[nodiscard]] static std::optional<LogIndex> FindConflict(const Epoch& one, const Epoch& other, LogIndex shared_end);

  std::vector<Epoch> epochs_;  // ascending
  LogIndex end_;               // the index after the last entry
};

}  // namespace metasrv::sm
