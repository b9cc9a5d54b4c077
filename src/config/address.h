#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "common/ids.h"

namespace metasrv::config {

// Normalises the addresses in the configuration. An address is compared, dialled, advertised and shown only in its
// normal form, in which an IPv6 address is as short as possible and has brackets.

// Normalises a host name or an IP address, with or without brackets. Errors: what is wrong with `text`, and what to
// write instead.
[[nodiscard]] std::expected<std::string, std::string> NormalHost(const std::string& text);

// Normalises a "host:port" that other processes dial. Errors: what is wrong with `text`, and what to write instead.
[[nodiscard]] std::expected<std::string, std::string> NormalTarget(const std::string& text);

// Normalises an "ip:port" to listen on. Errors: what is wrong with `text`, and what to write instead.
[[nodiscard]] std::expected<std::string, std::string> NormalListenAddress(const std::string& text);

}  // namespace metasrv::config
