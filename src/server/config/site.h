#pragma once

#include "common/remedy.h"
#include "server/config/config.h"

namespace metasrv::server {

// What the commands in this node's advice need to pass its TLS and its login. It names files, never a secret. Reads the
// certificates. Requires: the configuration is valid.
[[nodiscard]] Site SiteOf(const Config& config);

}  // namespace metasrv::server
