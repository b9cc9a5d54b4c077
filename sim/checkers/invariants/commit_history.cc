#include "sim/checkers/invariants/commit_history.h"

#include <algorithm>

#include "common/check.h"

namespace metasrv::sim {

LogIndex CommitHistory::EndBefore(Term term) const {
  LogIndex end;
  for (const Rise& rise : rises_) {
    if (rise.by < term) end = std::max(end, rise.end);
  }
  return end;
}

void CommitHistory::StartWith(std::vector<LeaderId> leaders) {
  CHECK(leaders_.empty());
  leaders_ = std::move(leaders);
  if (!leaders_.empty()) rises_.push_back({end(), leaders_.back().term});
}

void CommitHistory::Extend(LogIndex end, Term by, const Log& log) {
  CHECK_LT(this->end().value(), end.value());
  for (LogIndex index = this->end(); index < end; index = index.Next()) {
    const auto id = log.IdAt(index);
    leaders_.push_back(id.value_or(log.purged().value_or(LogId{})).leader_id());
  }
  if (!rises_.empty() && rises_.back().by == by) {
    rises_.back().end = end;
  } else {
    rises_.push_back({end, by});
  }
}

}  // namespace metasrv::sim
