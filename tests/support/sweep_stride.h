#pragma once

#include <algorithm>
#include <cstdlib>

namespace metasrv::test {

// A test that tries every call or every moment of a workload advances by this many. METASRV_SWEEP_STRIDE raises it
// from 1 for the slow sanitizer builds. A prime above 3 keeps all variants that a test chooses by remainder.
inline int SweepStride() {
  const char* const text = std::getenv("METASRV_SWEEP_STRIDE");
  return text != nullptr ? std::max(1, std::atoi(text)) : 1;
}

}  // namespace metasrv::test
