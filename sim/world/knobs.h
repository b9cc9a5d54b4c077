#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "sim/world/option_draws.h"

namespace metasrv::sim {

// A value for every knob of production (the files `knobs.h` of its layers), by a name such as "node.window_chunks".
using KnobValues = std::map<std::string_view, std::uint64_t>;

[[nodiscard]] const KnobValues& ProductionKnobs();
// Shrinks each knob with the probability `ppm`.
[[nodiscard]] KnobValues DrawKnobs(OptionDraws& draw, std::uint32_t ppm);

// Gives all nodes of this process, and the reference model, these values while it lives.
class ScopedKnobs {
 public:
  explicit ScopedKnobs(const KnobValues& values);
  ~ScopedKnobs();
  ScopedKnobs(const ScopedKnobs&) = delete;
  ScopedKnobs& operator=(const ScopedKnobs&) = delete;
};

}  // namespace metasrv::sim
