#pragma once

#include <functional>

#include "io/error.h"

namespace metasrv::backup {

// Called when a cursor or a scan fails to read a file that was checked before. It then ends early, so the callee must
// end the process or discard the result.
using OnReadFailure = std::function<void(const io::Error& error)>;

}  // namespace metasrv::backup
