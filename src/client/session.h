#pragma once

#include <grpcpp/grpcpp.h>

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "client/access.h"
#include "client/channel.h"
#include "common/time.h"
#include "meta.grpc.pb.h"

namespace metasrv::client {

// What every client of a node's gRPC port begins with (metactl.md §1.3).

// A connection that is made when it is first used. The server's name and the credentials are those of `access`.
// Errors: a port that is missing or does not exist, a TLS file that can not be read.
[[nodiscard]] std::expected<std::shared_ptr<grpc::Channel>, std::string> OpenChannel(const std::string& address,
                                                                                     const Access& access,
                                                                                     ChannelOptions options = {});

struct Session {
  std::string token;
  std::uint64_t server_version = 0;

  void Authorize(grpc::ClientContext& context) const { context.AddMetadata("auth-token-bin", token); }
};

// Blocks, at most for `timeout` when there is one. Errors: why the server can not be reached or refuses the login.
[[nodiscard]] std::expected<Session, grpc::Status> Handshake(meta::MetaService::Stub& stub, const Access& access,
                                                             std::optional<Duration> timeout);

// The message of `status`; for a refused login with the words that upstream's tools print, and a remedy.
[[nodiscard]] std::string MessageOf(const grpc::Status& status);

void SetDeadline(grpc::ClientContext& context, Duration timeout);

}  // namespace metasrv::client
