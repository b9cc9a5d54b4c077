#pragma once

#include "config/config.h"
#include "process/credential_watch.h"

namespace metasrv {

// Blocks SIGTERM, SIGINT and SIGHUP, so that only the signal thread of Serve receives them. Requires: no other thread
// exists yet.
void BlockSignals();

// Runs a server until a signal or a failure (config-and-cli.md §5.1), and returns the exit status. Requires: the
// configuration is valid, and the log is open. `load` reads the configuration again, for its credentials.
[[nodiscard]] int Serve(const config::Config& config, ConfigLoader load);

}  // namespace metasrv
