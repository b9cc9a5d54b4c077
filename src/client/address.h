#pragma once

#include <expected>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>

#include "common/ids.h"
#include "common/time.h"

struct addrinfo;

namespace metasrv::client {

// How long connecting to one address may take. gRPC has the same value built in.
inline constexpr Duration kConnectTimeout = Duration::Seconds(20);

// Makes gRPC resolve names with getaddrinfo, as a node does, unless GRPC_DNS_RESOLVER is set. gRPC's own resolver waits
// for a DNS server even if /etc/hosts has the name. Requires: called before there are other threads.
void PreferSystemResolver();

// "host:port" or "[v6]:port"; the host comes without brackets.
[[nodiscard]] std::optional<Endpoint> ParseAddress(std::string_view address);
// Returns an IPv6 address in its normal form, with its zone, or none for any other text. Neither has brackets.
[[nodiscard]] std::optional<std::string> NormalIpv6(std::string_view host);
// An IPv6 address, with or without brackets, in its normal form and without them. Any other host is unchanged.
[[nodiscard]] std::string NormalHost(const std::string& host);
// Refuses an address for which gRPC would silently dial another port. gRPC's own target syntax passes.
[[nodiscard]] std::expected<void, std::string> CheckGrpcAddress(const std::string& address);

// A blocking TCP connection.
class Socket {
 public:
  // Connects to the first IP address of `target` that accepts. `timeout` also limits each later send and receive.
  [[nodiscard]] static std::optional<Socket> Dial(const Endpoint& target, Duration timeout);
  [[nodiscard]] static std::optional<Socket> Dial(const addrinfo& target, Duration timeout);
  Socket(Socket&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  ~Socket();

  [[nodiscard]] int descriptor() const { return descriptor_; }

 private:
  explicit Socket(int descriptor) : descriptor_(descriptor) {}

  int descriptor_;
};

// Whether any IP address of `address` accepts a TCP connection. Warns of each that does not (metactl.md §4.10).
[[nodiscard]] std::expected<void, std::string> ProbeServer(const std::string& address, std::ostream& warnings);

}  // namespace metasrv::client
