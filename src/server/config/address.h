#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "common/ids.h"

namespace metasrv::server {

// Addresses as the configuration writes them. Each has one normal form, in which it is compared, dialled, advertised
// and shown: an IPv6 address is as short as it can be and has brackets.

// `text`, a name or an IP address with or without brackets, in its normal form. Errors: what is wrong with it and what
// to write instead.
[[nodiscard]] std::expected<std::string, std::string> NormalHost(const std::string& text);

// "host:port" that others can dial, in its normal form. Errors: as above.
[[nodiscard]] std::expected<std::string, std::string> NormalTarget(const std::string& text);

// "ip:port" to listen on, in its normal form. Errors: as above.
[[nodiscard]] std::expected<std::string, std::string> NormalListenAddress(const std::string& text);

}  // namespace metasrv::server
