#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/time.h"

namespace metasrv::client {

// How long connecting to one address may take. gRPC has the same value built in.
inline constexpr Duration kConnectTimeout = Duration::Seconds(20);

// Makes gRPC resolve names with getaddrinfo, as a node does, unless GRPC_DNS_RESOLVER is set. gRPC's own resolver waits
// for a DNS server even if /etc/hosts has the name. Requires: called before there are other threads.
void PreferSystemResolver();

// "host:port" or "[v6]:port"; the host comes without brackets.
[[nodiscard]] std::optional<Endpoint> ParseAddress(std::string_view address);
// An IPv6 address, with or without brackets, in its normal form and without them. Any other host is unchanged.
[[nodiscard]] std::string NormalHost(const std::string& host);
// Refuses an address for which gRPC would silently dial another port. gRPC's own target syntax passes.
[[nodiscard]] std::expected<void, std::string> CheckGrpcAddress(const std::string& address);

// Of addresses separated by commas, the first that passes `answers`; a single address is not tested.
// Errors: the error of each address.
using AddressTest = std::function<std::expected<void, std::string>(const std::string& address)>;
[[nodiscard]] std::expected<std::string, std::string> FirstThatAnswers(const std::string& addresses,
                                                                       const AddressTest& answers);

// Whether any IP address of `address` accepts a TCP connection. Warns of each that does not (metactl.md §4.10).
[[nodiscard]] std::expected<void, std::string> ProbeServer(const std::string& address, std::ostream& warnings);

}  // namespace metasrv::client
