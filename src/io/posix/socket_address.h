#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "io/name_cache.h"

namespace metasrv::io {

// "10.0.0.1:5" or "[::1]:5"; an IPv4 address that came over IPv6 is written as one.
[[nodiscard]] std::string AddressText(const sockaddr_storage& address);

using Addresses = std::vector<sockaddr_storage>;

// Adds the distinct results of getaddrinfo with `flags` to `addresses`. Returns its error, 0 for none.
int Resolve(const std::string& host, std::uint16_t port, int flags, Addresses& addresses);
// The addresses of a host, a name or an IP address with or without brackets, in the order to try them. Blocks while a
// name is looked up.
[[nodiscard]] std::expected<Addresses, LookupError> LookUp(const std::string& host, std::uint16_t port);
// Those of an IP address; empty for a name. Does not block.
[[nodiscard]] Addresses ParseAddress(const std::string& host, std::uint16_t port);
// The length that the system wants to hear for an address.
[[nodiscard]] socklen_t SizeOf(const sockaddr_storage& address);

}  // namespace metasrv::io
