#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "log.pb.h"
#include "sm/store.h"

namespace metasrv::sm {

// The newest leader epochs of a log: which leader wrote which range of it. They outlive the purge of their entries, and
// tell whether two logs belong to one history (docs/decisions/0051).
//
// After disks were rolled back, a node can lead the same term twice. So an epoch also has a mark: the index and the
// log time of its first entry that has a time.
class Epochs {
 public:
  // Of an empty log.
  Epochs() = default;
  // Of the entries that `state` contains. Knows only the last one if another version has applied it.
  [[nodiscard]] static Epochs Load(const Reader& state);
  // None when the epochs are out of order.
  [[nodiscard]] static std::optional<Epochs> FromProto(const pb::Epochs& message);
  // Leaves out those that end before entry `from`.
  [[nodiscard]] pb::Epochs ToProto(LogIndex from = {}) const;

  // Adds an entry, in the place of all from its index on. `command`: empty unless it is a normal entry.
  void Append(const LogId& id, std::string_view command);
  // Append would change more than the end, or Load would need the end to trust the rest.
  [[nodiscard]] bool MustRecord(const LogId& id) const;

  // An entry of `follower` that the leader with these epochs should have, and lacks. None if there is no such entry, as
  // far as both reach back. `commit_end`: of the follower, whose term is not above the leader's.
  [[nodiscard]] std::optional<LogId> FindDivergence(const Epochs& follower, LogIndex commit_end) const;
  // This log is known to have every entry of `other`.
  [[nodiscard]] bool Covers(const Epochs& other) const;

 private:
  struct Mark {
    LogIndex index;
    std::uint64_t time_ms = 0;

    friend bool operator==(const Mark&, const Mark&) = default;
  };
  struct Epoch {
    LogId first;
    bool is_partial = false;  // it may begin before `first`, and never gets a mark
    std::optional<Mark> mark = {};

    [[nodiscard]] bool awaits_mark() const { return !is_partial && !mark; }
  };

  [[nodiscard]] LogIndex EndOf(const Epoch& epoch) const;
  // False only if the log is known to lack the entry.
  [[nodiscard]] bool MayContain(const LogId& id) const;
  // Where two epochs of one leader and term differ, within `shared_end`.
  [[nodiscard]] static std::optional<LogIndex> FindConflict(const Epoch& one, const Epoch& other, LogIndex shared_end);

  std::vector<Epoch> epochs_;  // ascending
  LogIndex end_;
};

}  // namespace metasrv::sm
