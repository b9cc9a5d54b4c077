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

// `code` is the result of getaddrinfo. It says nothing about the name if `local_error` is set, which is the errno that
// has kept this process from asking.
struct ResolveError {
  int code = 0;
  int local_error = 0;
};

// Returns the distinct results of getaddrinfo with `flags`.
[[nodiscard]] std::expected<Addresses, ResolveError> Resolve(const std::string& host, std::uint16_t port, int flags);
// The addresses of a host, a name or an IP address with or without brackets, in the order to try them. Blocks while a
// name is looked up.
[[nodiscard]] std::expected<Addresses, LookupError> LookUp(const std::string& host, std::uint16_t port);
// Those of an IP address; empty for a name. Does not block.
[[nodiscard]] Addresses ParseAddress(const std::string& host, std::uint16_t port);
// The length that the system wants to hear for an address.
[[nodiscard]] socklen_t SizeOf(const sockaddr_storage& address);

}  // namespace metasrv::io
