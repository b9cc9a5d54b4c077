#pragma once

#include <algorithm>
#include <span>
#include <string_view>

namespace metasrv::sim {

// A planted bug of sim/mutants.
struct Mutant {
  std::string_view name;
  std::string_view bug;  // one sentence
  bool* is_on;           // the switch that the planted code reads
};

// The planted bugs that are compiled into this build.
[[nodiscard]] std::span<const Mutant> KnownMutants();

// Switches one on for this process. False when this build does not have it.
[[nodiscard]] inline bool ActivateMutant(std::string_view name) {
  const std::span<const Mutant> known = KnownMutants();
  const auto found = std::ranges::find(known, name, &Mutant::name);
  if (found == known.end()) return false;
  *found->is_on = true;
  return true;
}

}  // namespace metasrv::sim
