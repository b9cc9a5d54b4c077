#pragma once

#include <algorithm>
#include <cstdlib>

namespace metasrv::test {

// Returns the step size for tests that try a fault at every call or every moment of a workload. The default is 1, and
// METASRV_SWEEP_STRIDE raises it for the slow sanitizer builds. A prime above 3 still reaches every variant that a test
// selects by a remainder.
inline int SweepStride() {
  const char* const text = std::getenv("METASRV_SWEEP_STRIDE");
  return text != nullptr ? std::max(1, std::atoi(text)) : 1;
}

}  // namespace metasrv::test
