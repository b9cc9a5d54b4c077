#pragma once

#include <cstdint>

#include "sim/base/options.h"

namespace metasrv::sim {

// All options of a seed: a swarm, in which every fault kind is off in some runs and mild or wild in others.
[[nodiscard]] RunOptions DeriveOptions(std::uint64_t seed);

}  // namespace metasrv::sim
