#include "sim/base/fault_kind.h"

#include <algorithm>

namespace metasrv::sim {

FaultValues::FaultValues(std::span<const FaultKind* const> kinds) : kinds_(kinds) {
  for (const FaultKind* kind : kinds_) {
    for (const FaultOption& option : kind->options) {
      if (!option.name.empty()) values_[option.name] = option.default_value;
    }
  }
}

std::uint64_t FaultValues::operator[](const FaultOption& option) const {
  const auto found = values_.find(option.name);
  return found == values_.end() ? option.default_value : found->second;
}

std::uint64_t FaultValues::RateOf(const FaultKind& kind) const { return (*this)[kind.rate()]; }

void FaultValues::SwitchOff(FaultGroup group) {
  for (const FaultKind* kind : kinds_) {
    if (kind->group == group) values_[kind->rate().name] = 0;
  }
}

bool FaultKind::BelongsTo(Theme theme) const {
  return theme != Theme::kNone && std::ranges::find(themes, theme) != themes.end();
}

std::string_view ToString(Theme theme) {
  switch (theme) {
    case Theme::kNone: return "none";
    case Theme::kSnapshots: return "snapshots";
    case Theme::kMemberships: return "memberships";
    case Theme::kLeaderships: return "leaderships";
    case Theme::kLeases: return "leases";
    case Theme::kDisks: return "disks";
    case Theme::kCount: break;
  }
  return "?";
}

std::string_view ToString(FaultGroup group) {
  switch (group) {
    case FaultGroup::kRecurring: return "again and again";
    case FaultGroup::kTriggered: return "right after something that a node did";
    case FaultGroup::kInFlight: return "to whatever is on its way";
    case FaultGroup::kMachines: return "all the time, on every machine";
    case FaultGroup::kOperators: return "asked for by operators";
    case FaultGroup::kCount: break;
  }
  return "?";
}

}  // namespace metasrv::sim
