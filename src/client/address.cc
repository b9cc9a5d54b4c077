#include "client/address.h"

#include <absl/strings/str_split.h>
#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <memory>
#include <vector>

namespace metasrv::client {
namespace {

bool Accepts(const addrinfo& target) {
  const int fd = socket(target.ai_family, target.ai_socktype, target.ai_protocol);
  if (fd < 0) return false;
  const timeval timeout{kConnectTimeout.millis() / 1000, 0};
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);  // which limits connecting, too
  const bool ok = connect(fd, target.ai_addr, target.ai_addrlen) == 0;
  close(fd);
  return ok;
}

std::string NumericHost(const addrinfo& target) {
  std::array<char, NI_MAXHOST> host{};
  getnameinfo(target.ai_addr, target.ai_addrlen, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
  return host.data();
}

}  // namespace

// After a failure gRPC keeps its own resolver.
void PreferSystemResolver() { static_cast<void>(setenv("GRPC_DNS_RESOLVER", "native", /*overwrite=*/0)); }

std::optional<Endpoint> ParseAddress(std::string_view address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return std::nullopt;
  Endpoint endpoint{std::string(WithoutBrackets(address.substr(0, colon)))};
  const auto [end, error] = std::from_chars(address.begin() + colon + 1, address.end(), endpoint.port);
  return error == std::errc() && end == address.end() ? std::optional(endpoint) : std::nullopt;
}

std::string NormalHost(const std::string& host) {
  in6_addr bytes{};
  if (inet_pton(AF_INET6, std::string(WithoutBrackets(host)).c_str(), &bytes) != 1) return host;
  std::array<char, INET6_ADDRSTRLEN> text{};
  return inet_ntop(AF_INET6, &bytes, text.data(), text.size());
}

std::expected<void, std::string> CheckGrpcAddress(const std::string& address) {
  const std::string problem = "gRPC error: the address " + address + " has no ";
  const bool is_bare_ipv6 = std::ranges::count(address, ':') > 1 &&
                            address.find_first_not_of("0123456789abcdefABCDEF:.") == std::string::npos;
  if (!address.contains(':') || address.ends_with(']') || is_bare_ipv6) {
    return std::unexpected(problem + "port; write <host>:<port>, and an IPv6 host in brackets");
  }
  const std::string port = address.substr(address.rfind(':') + 1);
  const bool is_number = !port.empty() && port.find_first_not_of("0123456789") == std::string::npos;
  if (is_number && !ParseAddress("host:" + port)) return std::unexpected(problem + "valid port; ports end at 65535");
  return {};
}

std::expected<std::string, std::string> FirstThatAnswers(const std::string& addresses, const AddressTest& answers) {
  if (!addresses.contains(',')) return addresses;
  std::string reasons;
  for (std::string address : std::vector<std::string>(absl::StrSplit(addresses, ','))) {
    std::erase(address, ' ');
    if (address.empty()) continue;
    const auto answered = answers(address);
    if (answered) return address;
    reasons += "\n  " + address + ": " + answered.error();
  }
  return std::unexpected("none of these nodes answers:" + reasons);
}

std::expected<void, std::string> ProbeServer(const std::string& address, std::ostream& warnings) {
  const auto target = ParseAddress(address);
  if (!target) return std::unexpected("invalid address: " + address);
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (const int code = getaddrinfo(target->host.c_str(), std::to_string(target->port).c_str(), &hints, &found)) {
    return std::unexpected("failed to resolve " + address + ": " + gai_strerror(code));
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> all(found, &freeaddrinfo);
  for (const addrinfo* one = all.get(); one != nullptr; one = one->ai_next) {
    if (Accepts(*one)) return {};
    warnings << "WARN: " << ToString(Endpoint{NumericHost(*one), target->port}) << " is not available\n";
  }
  return std::unexpected("no metasrv running on: " + address);
}

}  // namespace metasrv::client
