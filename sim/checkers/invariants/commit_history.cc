#include "sim/checkers/invariants/commit_history.h"

#include <algorithm>

#include "common/check.h"

namespace metasrv::sim {

LogIndex CommitHistory::EndBefore(Term term) const {
  LogIndex end;
  for (auto at = ends_.begin(); at != ends_.end() && at->first < term; ++at) end = std::max(end, at->second);
  return end;
}

void CommitHistory::StartWith(std::vector<LeaderId> leaders) {
  CHECK(leaders_.empty());
  leaders_ = std::move(leaders);
  if (!leaders_.empty()) ends_[leaders_.back().term] = end();
}

void CommitHistory::Extend(LogIndex end, Term by, const Log& log) {
  CHECK_LT(this->end().value(), end.value());
  for (LogIndex index = this->end(); index < end; index = index.Next()) {
    const auto id = log.IdAt(index);
    leaders_.push_back(id.value_or(log.purged().value_or(LogId{})).leader_id());
  }
  ends_[by] = end;
}

}  // namespace metasrv::sim
