#pragma once

#include <expected>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/time.h"

namespace metasrv::client {

// The timeout for connecting to one address. gRPC has the same value built in.
inline constexpr Duration kConnectTimeout = Duration::Seconds(20);

// Makes gRPC resolve names with getaddrinfo, as a node does, unless GRPC_DNS_RESOLVER is set. gRPC's own resolver waits
// for a DNS server even if /etc/hosts has the name. Requires: called before there are other threads.
void PreferSystemResolver();

// Parses "host:port" or "[v6]:port". The returned host has no brackets.
[[nodiscard]] std::optional<Endpoint> ParseAddress(std::string_view address);
// Returns the normal form of an IPv6 address, including its zone, or nullopt if `host` is not an IPv6 address. Neither
// the argument nor the result has brackets.
[[nodiscard]] std::optional<std::string> NormalIpv6(std::string_view host);
// Returns an IPv6 host, given with or without brackets, in its normal form without brackets. Returns any other host
// unchanged.
[[nodiscard]] std::string NormalHost(const std::string& host);
// Rejects an address for which gRPC would silently dial another port. Accepts gRPC's own target syntax.
[[nodiscard]] std::expected<void, std::string> CheckGrpcAddress(const std::string& address);

// Returns a gRPC target with an IP address of `address` that accepts connections, if an earlier one is silent. gRPC
// tries the addresses of a name in turn, and waits longer for each than a command does. Blocks for at most a second.
[[nodiscard]] std::optional<std::string> TargetBehindSilentAddress(const std::string& address);

// Succeeds if any IP address of `address` accepts a TCP connection. Writes a warning for each one that was tried in
// vain (metactl.md §1.3).
[[nodiscard]] std::expected<void, std::string> ProbeServer(const std::string& address, std::ostream& warnings);

}  // namespace metasrv::client
