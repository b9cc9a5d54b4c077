#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

namespace metasrv::io {

// Non-blocking sockets that listen at every address that a host, a name or an IP address, has on this machine, at a
// port that nobody else has: "0.0.0.0" is IPv4 only, "::" both. Errors: why it can not be had, and what to do.
[[nodiscard]] std::expected<std::vector<int>, std::string> BindPort(const std::string& host, std::uint16_t port);

}  // namespace metasrv::io
