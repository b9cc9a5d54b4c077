#include "client/channel.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdlib>
#include <limits>

namespace metasrv::client {

// After a failure gRPC keeps its own resolver.
void PreferSystemResolver() { static_cast<void>(setenv("GRPC_DNS_RESOLVER", "native", /*overwrite=*/0)); }

grpc::ChannelArguments MakeChannelArguments(const ChannelOptions& options) {
  constexpr std::size_t kLargest = std::numeric_limits<int>::max();
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(-1);
  arguments.SetMaxSendMessageSize(static_cast<int>(std::min(options.message_bytes_max, kLargest)));
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, static_cast<int>(options.ping_every.millis()));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, static_cast<int>(options.ping_timeout.millis()));
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  if (!options.is_shared) arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  if (!options.server_name.empty()) arguments.SetSslTargetNameOverride(options.server_name);
  return arguments;
}

void NoticeDeadLink(int socket, const ChannelOptions& options) {
  constexpr int kProbes = 4;
  const auto set = [socket](int level, int name, std::int64_t value) {
    const int number = static_cast<int>(value);
    setsockopt(socket, level, name, &number, sizeof number);
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, options.ping_every.millis() / 1000);
  set(IPPROTO_TCP, TCP_KEEPINTVL, options.ping_timeout.millis() / 1000 / kProbes);
  set(IPPROTO_TCP, TCP_KEEPCNT, kProbes);
}

}  // namespace metasrv::client
