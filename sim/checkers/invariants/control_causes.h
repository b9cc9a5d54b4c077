#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kRefusalHasNoEffect = {
    "a refused request has no effect",
    "Whatever only an operator can bring about follows from a request that is not refused, then or later.",
    "docs/reference/administration.md"};

// Checks that each effect has a cause. A request may cause an effect until it is answered, and for ever if its outcome
// is unknown. A refusal withdraws it, also as the cause of earlier effects.
class ControlCauses {
 public:
  explicit ControlCauses(Verdict& verdict) : verdict_(verdict) {}

  // `effect` is the name of what the request asks for.
  void OnSent(std::uint64_t request, const std::string& effect) { possible_[effect].insert(request); }
  void OnDone(std::uint64_t request);
  void OnRefused(std::uint64_t request);
  void OnEffect(const std::string& effect);

  // Returns whether the effect of `request` has occurred since it was sent.
  [[nodiscard]] bool HasEffect(std::uint64_t request) const;

 private:
  struct Effect {
    std::string name;
    std::set<std::uint64_t> causes;
  };

  Verdict& verdict_;
  std::map<std::string, std::set<std::uint64_t>> possible_;  // the requests that may still cause each effect
  std::vector<Effect> effects_;
};

}  // namespace metasrv::sim
