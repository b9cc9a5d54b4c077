#pragma once

#include <functional>

#include "io/error.h"

namespace metasrv::backup {

// Called when a cursor or a scan fails to read a file that was verified earlier. The scan then ends early, so the
// callback must exit the process or discard the result.
using OnReadFailure = std::function<void(const io::Error& error)>;

}  // namespace metasrv::backup
