#pragma once

#include <expected>
#include <memory>
#include <string>

#include "common/time.h"
#include "io/cpu_profile.h"

namespace metasrv::io {

// Samples every thread's stack `frequency` times per second of CPU time, into a buffer that is sized for `duration`.
// The result is in pprof's protobuf format (src/proto/profile.proto). It has the function names that the process can
// resolve itself, and the pprof tool finds the others in the binary. Errors: another profile is being taken; the timer
// cannot be set.
//
// gperftools is not used, because it writes another format and reads its frequency only once, from the environment.
[[nodiscard]] std::expected<std::unique_ptr<CpuProfile>, std::string> BeginCpuProfile(Duration duration, int frequency);

}  // namespace metasrv::io
