#pragma once

#include <string>

namespace metasrv::server {

// The harmless meanings of odd values that earlier releases accepted. Each returns a text that it cannot repair as it
// is.

// The text up to its first line end. An environment file that was saved on Windows leaves one behind each value.
[[nodiscard]] std::string FirstLine(const std::string& text);

// Without leading and trailing white space.
[[nodiscard]] std::string Trimmed(const std::string& text);

// Trimmed; an empty host means the machine's host name, as an unset one does.
[[nodiscard]] std::string RepairAdvertisedHost(const std::string& text);

// A trimmed "host:port" with brackets around an IPv6 address, and around nothing else.
[[nodiscard]] std::string RepairAddress(const std::string& text);

}  // namespace metasrv::server
