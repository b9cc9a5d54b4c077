#pragma once

#include <cstddef>

#include "log.pb.h"
#include "net/server_call.h"
#include "server/access/gate.h"

namespace metasrv::server {

inline constexpr const char* kQueryIdHeader = "queryid";
// A longer query id is truncated. Databend's are UUIDs.
inline constexpr std::size_t kQueryIdBytesMax = 128;

// Returns the login, address and query id of `call`. Requires: the handler of `call` is running.
[[nodiscard]] pb::Origin OriginOf(const access::Gate& gate, const net::ServerCall& call);

}  // namespace metasrv::server
