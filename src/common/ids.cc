#include "common/ids.h"

#include <charconv>

namespace metasrv {

std::string ToString(const LogId& id) {
  return "T" + std::to_string(id.term.value()) + "-N" + std::to_string(id.leader.value()) + "." +
         std::to_string(id.index.value());
}

std::strong_ordering operator<=>(const Endpoint& a, const Endpoint& b) {
  if (auto order = WithoutBrackets(a.host) <=> WithoutBrackets(b.host); order != 0) return order;
  return a.port <=> b.port;
}

std::string_view WithoutBrackets(std::string_view host) {
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

std::string ToString(const Endpoint& endpoint) {
  const bool bare_ipv6 = endpoint.host.find(':') != std::string::npos && !endpoint.host.starts_with('[');
  return (bare_ipv6 ? "[" + endpoint.host + "]" : endpoint.host) + ":" + std::to_string(endpoint.port);
}

std::optional<Endpoint> SplitHostPort(std::string_view address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return std::nullopt;
  Endpoint result{std::string(address.substr(0, colon)), 0};
  const bool has_brackets = result.host.starts_with('[') && result.host.ends_with(']');
  if (!has_brackets && result.host.find(':') != std::string::npos) return std::nullopt;
  const char* end = address.data() + address.size();
  const auto [parsed, error] = std::from_chars(address.data() + colon + 1, end, result.port);
  if (error != std::errc() || parsed != end) return std::nullopt;
  return result;
}

}  // namespace metasrv
