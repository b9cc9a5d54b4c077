#pragma once

#include <string>

#include "client/access.h"

namespace metasrv::client {

// Finds out why a TLS connection with `access` to the gRPC port at `address` fails. It runs its own handshake, because
// gRPC reports every such cause as an unreachable server. Returns the cause and the remedy, or an empty string if it
// finds no problem. It sends no credentials for a login, and blocks for a few seconds at most.
[[nodiscard]] std::string DiagnoseTls(const std::string& address, const Access& access);

}  // namespace metasrv::client
