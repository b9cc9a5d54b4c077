#include "sim/checkers/invariants/log_matching.h"

#include <algorithm>

namespace metasrv::sim {

const LogMatching::Known* LogMatching::Find(const LeaderId& leader, LogIndex index) const {
  if (index.value() >= by_index_.size()) return nullptr;
  for (const Known& known : by_index_[index.value()]) {
    if (known.entry.id.leader_id() == leader) return &known;
  }
  return nullptr;
}

void LogMatching::Truncate(LogIndex end) { by_index_.resize(end.value()); }

void LogMatching::Forget(const LeaderId& leader) {
  for (std::vector<Known>& candidates : by_index_) {
    std::erase_if(candidates, [&](const Known& known) { return known.entry.id.leader_id() == leader; });
  }
}

void LogMatching::StartWith(const LogMatching& other, LogIndex end) {
  by_index_ = other.by_index_;
  Truncate(end);
}

void LogMatching::OnStored(NodeId node, std::optional<LeaderId> before, const Entry& entry) {
  if (entry.id.index.value() >= by_index_.size()) by_index_.resize(entry.id.index.value() + 1);
  std::vector<Known>& candidates = by_index_[entry.id.index.value()];
  const auto known = std::ranges::find(candidates, entry.id, [](const Known& other) { return other.entry.id; });
  if (known == candidates.end()) {
    candidates.push_back({entry, before, node});
    return;
  }
  const std::string where = Name(node) + " stores " + ToString(entry.id);
  if (!known->before) known->before = before;
  if (before && known->before != before) {
    verdict_.Broken(kLogMatching, where + " after another leader than " + Name(known->first_seen_at) + " did");
  } else if (!(known->entry == entry)) {
    verdict_.Broken(kLogMatching, where + " with other content than " + Name(known->first_seen_at));
  }
}

}  // namespace metasrv::sim
