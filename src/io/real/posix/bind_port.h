#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

namespace metasrv::io {

// Returns the IP addresses that `host`, a name or an address, has on this machine, in the spelling of HostText. Blocks
// during the lookup of a name. Errors: why there is none, and what to do.
[[nodiscard]] std::expected<std::vector<std::string>, std::string> LocalAddressesOf(const std::string& host);

// Returns non-blocking sockets that listen at `port` of each of the IP `addresses`: "0.0.0.0" is IPv4 only, "::" both.
// Errors: why one cannot be had, and what to do.
[[nodiscard]] std::expected<std::vector<int>, std::string> BindPort(const std::vector<std::string>& addresses,
                                                                    std::uint16_t port);

// Returns further descriptors for `sockets`. Errors: why the system grants none, and what to do.
[[nodiscard]] std::expected<std::vector<int>, std::string> DuplicateSockets(const std::vector<int>& sockets);

}  // namespace metasrv::io
