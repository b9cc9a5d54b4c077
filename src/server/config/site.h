#pragma once

#include "client/context.h"
#include "common/remedy.h"
#include "server/config/config.h"

namespace metasrv::server {

// What the commands in this node's advice need to pass its TLS and its login. It names files, never a secret. Reads the
// certificates. Requires: the configuration is valid.
[[nodiscard]] Site SiteOf(const Config& config);

// For `databend-metactl -c` with a node's configuration. Reads the certificates.
[[nodiscard]] client::Context ContextOf(const Config& config);

}  // namespace metasrv::server
