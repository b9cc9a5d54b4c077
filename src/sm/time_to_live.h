#pragma once

#include <cstdint>

#include "log.pb.h"

namespace metasrv::sm {

// Extends every time to live in `command` by 1/`part` of its length, rounded up. The result saturates instead of
// overflowing.
void ExtendTimesToLive(pb::Command& command, std::uint64_t part);

}  // namespace metasrv::sm
