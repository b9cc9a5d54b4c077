#include "client/address.h"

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

namespace metasrv::client {
namespace {

using AddressList = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

std::expected<AddressList, std::string> Resolve(const Endpoint& target) {
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (const int code = getaddrinfo(target.host.c_str(), std::to_string(target.port).c_str(), &hints, &found))
    return std::unexpected(gai_strerror(code));
  return AddressList(found, &freeaddrinfo);
}

std::string NumericHost(const addrinfo& target) {
  std::array<char, NI_MAXHOST> host{};
  getnameinfo(target.ai_addr, target.ai_addrlen, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
  return host.data();
}

}  // namespace

// A failure of setenv is ignored, because gRPC then just keeps its own resolver.
void PreferSystemResolver() { static_cast<void>(setenv("GRPC_DNS_RESOLVER", "native", /*overwrite=*/0)); }

std::optional<Endpoint> ParseAddress(std::string_view address) {
  std::optional<Endpoint> endpoint = SplitHostPort(address);
  if (endpoint) endpoint->host = std::string(WithoutBrackets(endpoint->host));
  return endpoint;
}

std::optional<std::string> NormalIpv6(std::string_view host) {
  const std::size_t zone = std::min(host.find('%'), host.size());
  in6_addr bytes{};
  if (zone + 1 == host.size() || inet_pton(AF_INET6, std::string(host.substr(0, zone)).c_str(), &bytes) != 1)
    return std::nullopt;
  std::array<char, INET6_ADDRSTRLEN> text{};
  return inet_ntop(AF_INET6, &bytes, text.data(), text.size()) + std::string(host.substr(zone));
}

std::string NormalHost(const std::string& host) { return NormalIpv6(WithoutBrackets(host)).value_or(host); }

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

std::optional<Socket> Socket::Dial(const addrinfo& target, Duration timeout) {
  Socket dialled(socket(target.ai_family, target.ai_socktype, target.ai_protocol));
  const timeval limit{timeout.millis() / 1000, 0};
  // The send timeout also limits `connect`.
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    setsockopt(dialled.descriptor_, SOL_SOCKET, option, &limit, sizeof limit);
  if (connect(dialled.descriptor_, target.ai_addr, target.ai_addrlen) != 0) return std::nullopt;
  return dialled;
}

std::optional<Socket> Socket::Dial(const Endpoint& target, Duration timeout) {
  const auto all = Resolve(target);
  for (const addrinfo* one = all ? all->get() : nullptr; one != nullptr; one = one->ai_next) {
    if (auto dialled = Dial(*one, timeout)) return dialled;
  }
  return std::nullopt;
}

Socket::~Socket() {
  if (descriptor_ >= 0) close(descriptor_);
}

std::expected<void, std::string> ProbeServer(const std::string& address, std::ostream& warnings) {
  const auto target = ParseAddress(address);
  if (!target) return std::unexpected("invalid address: " + address);
  const auto all = Resolve(*target);
  if (!all) return std::unexpected("failed to resolve " + address + ": " + all.error());
  for (const addrinfo* one = all->get(); one != nullptr; one = one->ai_next) {
    if (Socket::Dial(*one, kConnectTimeout)) return {};
    warnings << "WARN: " << ToString(Endpoint{NumericHost(*one), target->port}) << " is not available\n";
  }
  return std::unexpected("no metasrv running on: " + address);
}

}  // namespace metasrv::client
