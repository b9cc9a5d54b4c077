#pragma once

#include <expected>
#include <memory>
#include <string>

#include "common/time.h"
#include "server/platform.h"

namespace metasrv {

// Samples every thread's stack, `frequency` times per second of CPU time, with room for `duration`. The result is in
// the protobuf form of pprof (src/proto/profile.proto). Functions are named as far as the process knows them itself;
// the pprof tool finds the others in the binary. Errors: another profile is being taken; the timer cannot be set.
//
// Not gperftools: it writes another format, and takes its frequency from the environment, once.
[[nodiscard]] std::expected<std::unique_ptr<server::CpuProfile>, std::string> BeginCpuProfile(Duration duration,
                                                                                              int frequency);

}  // namespace metasrv
