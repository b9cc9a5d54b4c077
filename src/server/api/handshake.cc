#include "server/api/handshake.h"

#include <string>
#include <utility>

#include "auth.pb.h"
#include "common/result.h"
#include "server/api/version.h"

namespace metasrv::server {
namespace {

// Formats a version number: 1002676 becomes "1.2.676".
std::string VersionText(std::uint64_t digits) {
  return std::to_string(digits / 1'000'000) + "." + std::to_string(digits / 1'000 % 1'000) + "." +
         std::to_string(digits % 1'000);
}

}  // namespace

std::expected<meta::HandshakeResponse, net::Status> AnswerHandshake(access::Gate& gate,
                                                                    const meta::HandshakeRequest& request,
                                                                    std::string_view address) {
  const std::uint64_t version = request.protocol_version();
  if (version != 0 && version < kMinClientVersionDigits) {
    return std::unexpected(
        net::Status{net::Code::kInvalidArgument, "meta-client protocol_version(" + VersionText(version) +
                                                     ") < metasrv min-compatible(" + kMinClientVersion + ")"});
  }
  pb::BasicAuth auth;
  if (!auth.ParseFromString(request.payload())) {
    return std::unexpected(net::Status{net::Code::kInternal, "failed to decode the handshake payload as BasicAuth"});
  }
  ASSIGN_OR_RETURN(auto token, gate.LogIn(auth.username(), auth.password(), address));
  meta::HandshakeResponse response;
  response.set_protocol_version(kProtocolVersionDigits);
  response.set_payload(std::move(token));
  return response;
}

}  // namespace metasrv::server
