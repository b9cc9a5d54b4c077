#pragma once

#include "client/context.h"
#include "common/remedy.h"
#include "config/config.h"

namespace metasrv::config {

// Returns the addresses, TLS flags and login that the commands suggested in this node's advice need to reach it. The
// result names files, but never contains a secret. Reads the certificates. Requires: the configuration is valid.
[[nodiscard]] Site SiteOf(const Config& config);

// Returns the client context for `databend-metactl -c` with a node's configuration file. Reads the certificates.
[[nodiscard]] client::Context ContextOf(const Config& config);

}  // namespace metasrv::config
