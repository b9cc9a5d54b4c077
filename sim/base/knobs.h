#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "sim/base/option_draws.h"

namespace metasrv::sim {

// A value for every knob, by a name such as "node.window_chunks". A knob is an internal limit that a layer of
// production code declares in its `knobs.h`.
using KnobValues = std::map<std::string_view, std::uint64_t>;

[[nodiscard]] const KnobValues& ProductionKnobs();
// Shrinks each knob with the probability `ppm`.
[[nodiscard]] KnobValues DrawKnobs(OptionDraws& draw, std::uint32_t ppm);

// Applies these values to all nodes in this process and to the reference model. The destructor restores production's
// values.
class ScopedKnobs {
 public:
  explicit ScopedKnobs(const KnobValues& values);
  ~ScopedKnobs();
  ScopedKnobs(const ScopedKnobs&) = delete;
  ScopedKnobs& operator=(const ScopedKnobs&) = delete;
};

}  // namespace metasrv::sim
