#include "sim/checkers/invariants/control_causes.h"

#include <algorithm>
#include <ranges>

namespace metasrv::sim {

void ControlCauses::OnDone(std::uint64_t request) {
  for (auto& requests : possible_ | std::views::values) requests.erase(request);
}

void ControlCauses::OnRefused(std::uint64_t request) {
  OnDone(request);
  for (Effect& effect : effects_) {
    if (effect.causes.erase(request) > 0 && effect.causes.empty())
      verdict_.Broken(kRefusalHasNoEffect, effect.name + " has begun, and its only request is refused");
  }
}

void ControlCauses::OnEffect(const std::string& effect) {
  effects_.push_back({effect, possible_[effect]});
  if (possible_[effect].empty()) verdict_.Broken(kRefusalHasNoEffect, effect + " begins without a request");
}

bool ControlCauses::HasEffect(std::uint64_t request) const {
  return std::ranges::any_of(effects_, [request](const Effect& effect) { return effect.causes.contains(request); });
}

}  // namespace metasrv::sim
