#pragma once

#include "config/config.h"
#include "process/credential_watch.h"

namespace metasrv {

// Runs a server until a signal or a failure (config-and-cli.md §5.1), and returns the exit status. Requires: the
// configuration is valid, the log is open, and io::BlockSignals was called. `load` reads the configuration again, for
// its credentials.
[[nodiscard]] int Serve(const config::Config& config, ConfigLoader load);

}  // namespace metasrv
