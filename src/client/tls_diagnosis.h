#pragma once

#include <string>

#include "client/access.h"

namespace metasrv::client {

// Finds out why TLS between `access` and the gRPC port at `address` fails, with a handshake of its own: gRPC reports
// every such cause as an unreachable server. Returns the cause and the remedy, or an empty text if it finds none. It
// sends no login, and blocks for a few seconds at most.
[[nodiscard]] std::string DiagnoseTls(const std::string& address, const Access& access);

}  // namespace metasrv::client
