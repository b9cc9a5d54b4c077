#include "config/address.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "client/address.h"

namespace metasrv::config {
namespace {

using TextOrError = std::expected<std::string, std::string>;

constexpr std::size_t kDomainNameMax = 253;  // the length limit of DNS names

bool IsIpv4(const std::string& host) {
  in_addr parsed{};
  return inet_pton(AF_INET, host.c_str(), &parsed) == 1;
}

// Returns the shortest form of an IPv6 address in brackets, such as "[::1]". A zone ("%eth0") is kept unchanged.
std::optional<std::string> NormalIpv6(const std::string& host) {
  return client::NormalIpv6(host).transform([](const std::string& normal) { return "[" + normal + "]"; });
}

bool IsVisible(char c) { return c > ' ' && c <= '~'; }

}  // namespace

TextOrError NormalHost(const std::string& text) {
  if (text.empty()) return std::unexpected("a host is missing; write its name or IP address, or remove the setting");
  if (!std::ranges::all_of(text, IsVisible)) {
    return std::unexpected(
        "a host is written in visible ASCII characters, without blanks and line ends; write an international name in "
        "its xn-- form, or the IP address");
  }
  const std::string bare(WithoutBrackets(text));
  if (auto ipv6 = NormalIpv6(bare)) return *ipv6;
  if (bare.find(':') != std::string::npos) {
    return std::unexpected("this is neither a host name nor an IPv6 address; a port does not belong here");
  }
  if (text.find_first_of("[]/?#@%\\,\"") != std::string::npos) {
    return std::unexpected("this is no host; write its name or IP address, and nothing else");
  }
  if (text.size() > kDomainNameMax) return std::unexpected("a host name has at most 253 characters");
  return text;
}

TextOrError NormalTarget(const std::string& text) {
  const auto parts = SplitHostPort(text);
  if (!parts || parts->port == 0) {
    return std::unexpected("write <host>:<port>, an IPv6 address in brackets: meta-1:28004 or [fd00::1]:28004");
  }
  auto host = NormalHost(parts->host);
  if (!host) return host;
  return ToString(Endpoint{*host, parts->port});
}

TextOrError NormalListenAddress(const std::string& text) {
  const auto parts = SplitHostPort(text);
  const auto ipv6 = parts ? NormalIpv6(std::string(WithoutBrackets(parts->host))) : std::nullopt;
  if (ipv6) return ToString(Endpoint{*ipv6, parts->port});
  if (parts && IsIpv4(parts->host)) return text;
  return std::unexpected("invalid socket address syntax while parsing " + text +
                         "; write the IP address of an interface and a port: 127.0.0.1:28002, 0.0.0.0:28002 for all, "
                         "[::]:28002 for all with IPv6");
}

}  // namespace metasrv::config
