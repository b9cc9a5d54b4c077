#pragma once

#include <expected>
#include <string_view>

#include "meta.pb.h"
#include "net/status.h"
#include "server/access/gate.h"

namespace metasrv::server {

// Checks the first message of a handshake from `address`: version, payload, user and password, in this order
// (grpc-api.md §4.2).
[[nodiscard]] std::expected<meta::HandshakeResponse, net::Status> AnswerHandshake(access::Gate& gate,
                                                                                  const meta::HandshakeRequest& request,
                                                                                  std::string_view address);

}  // namespace metasrv::server
