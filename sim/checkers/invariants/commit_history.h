#pragma once

#include <map>
#include <vector>

#include "common/ids.h"
#include "consensus/log.h"

namespace metasrv::sim {

// The entries that some leader has declared committed, in log order, and in which term that happened. Grows only.
class CommitHistory {
 public:
  [[nodiscard]] LogIndex end() const { return LogIndex(leaders_.size()); }
  // Requires: index < end().
  [[nodiscard]] const LeaderId& LeaderAt(LogIndex index) const { return leaders_[index.value()]; }
  [[nodiscard]] LogId IdAt(LogIndex index) const { return {LeaderAt(index).term, LeaderAt(index).node_id, index}; }
  // The number of entries that leaders of terms smaller than `term` committed.
  [[nodiscard]] LogIndex EndBefore(Term term) const;

  // A cluster begins with entries that earlier leaders have committed; `leaders` by index, of which the last one did
  // it. Requires: nothing is committed yet.
  void StartWith(std::vector<LeaderId> leaders);

  // The leader of `by` committed everything before `end`. Entries that its log has already purged take the leader of
  // the purged one. Requires: end > this->end().
  void Extend(LogIndex end, Term by, const Log& log);

 private:
  std::vector<LeaderId> leaders_;  // by index
  std::map<Term, LogIndex> ends_;  // How far the leader of each term has committed.
};

}  // namespace metasrv::sim
