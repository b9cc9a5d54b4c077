#pragma once

#include <cstdint>

#include "log.pb.h"

namespace metasrv::sm {

// Lengthens every time to live of `command` by a `part`th, rounded up. Saturates.
void ExtendTimesToLive(pb::Command& command, std::uint64_t part);

}  // namespace metasrv::sm
