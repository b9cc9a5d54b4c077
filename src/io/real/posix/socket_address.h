#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "io/name_cache.h"

namespace metasrv::io {

// Formats an address as "10.0.0.1:5" or "[::1]:5". An IPv4-mapped IPv6 address is written as IPv4.
[[nodiscard]] std::string AddressText(const sockaddr_storage& address);

// Formats the IP address alone, as "10.0.0.1", "::1" or "fe80::1%eth0". An IPv4-mapped IPv6 address is written as IPv4.
[[nodiscard]] std::string HostText(const sockaddr_storage& address);

using Addresses = std::vector<sockaddr_storage>;

// `code` is the result of getaddrinfo. A nonzero `local_error` is the errno that kept this process from making the
// query; `code` then says nothing about the name.
struct ResolveError {
  int code = 0;
  int local_error = 0;
};

// Returns the distinct results of getaddrinfo with `flags`.
[[nodiscard]] std::expected<Addresses, ResolveError> Resolve(const std::string& host, std::uint16_t port, int flags);
// Returns the addresses of `host` in the order to try them. `host` is a name, or an IP address with or without
// brackets. Blocks during the lookup of a name.
[[nodiscard]] std::expected<Addresses, LookupError> LookUp(const std::string& host, std::uint16_t port);
// Parses `host` as an IP address, without blocking. The result is empty if `host` is a name.
[[nodiscard]] Addresses ParseAddress(const std::string& host, std::uint16_t port);
// Returns the address length that socket calls such as connect(2) expect.
[[nodiscard]] socklen_t SizeOf(const sockaddr_storage& address);

}  // namespace metasrv::io
