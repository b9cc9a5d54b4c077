#pragma once

#include <cstddef>

namespace metasrv::server::access {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // Iterations of PBKDF2, which derives the key that signs tokens.
  std::size_t password_rounds = 200'000;
};
inline constinit Knobs knobs;

}  // namespace metasrv::server::access
