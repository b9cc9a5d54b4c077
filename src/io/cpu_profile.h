#pragma once

#include <string>

namespace metasrv::io {

// A running CPU profile. It samples the stacks of the process until Finish is called or it is destroyed.
class CpuProfile {
 public:
  virtual ~CpuProfile() = default;
  // Stops sampling and returns the profile in pprof's format. Blocks.
  [[nodiscard]] virtual std::string Finish() = 0;
};

}  // namespace metasrv::io
