#pragma once

#include <optional>
#include <vector>

#include "consensus/types.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kLogMatching = {
    "log matching",
    "Two entries with the same index and leader hold the same command, and so do all entries before them.",
    "Ongaro's thesis, figure 3.2"};

// Every entry that any node was ever asked to store, with the leader of the entry before it. If an id always has
// the same content and the same predecessor, then by induction whole prefixes agree; so one look per stored entry is
// enough.
class LogMatching {
 public:
  explicit LogMatching(Verdict& verdict) : verdict_(verdict) {}

  // `node` stores `entry` right after an entry of the leader `before`; none: the entry starts the log, or a crash took
  // what was known about the one before.
  void OnStored(NodeId node, std::optional<LeaderId> before, const Entry& entry);

  // Forgets the entries from `end` on, or those of `leader`.
  void Truncate(LogIndex end);
  void Forget(const LeaderId& leader);
  // Begins with the entries of `other` before `end`.
  void StartWith(const LogMatching& other, LogIndex end);

  struct Known {
    Entry entry;
    std::optional<LeaderId> before;
    NodeId first_seen_at;
  };
  [[nodiscard]] const Known* Find(const LeaderId& leader, LogIndex index) const;

 private:
  Verdict& verdict_;
  std::vector<std::vector<Known>> by_index_;  // few leaders ever write one index
};

}  // namespace metasrv::sim
