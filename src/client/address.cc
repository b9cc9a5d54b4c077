#include "client/address.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <future>
#include <utility>

#include "io/real/host/blocking_socket.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::client {
namespace {

std::optional<std::string> RaceForTarget(const Endpoint& name, Duration timeout) {
  if (!io::HasSeveralAddresses(name)) return std::nullopt;
  const auto attempts = io::TryAddresses(name, timeout);
  if (!attempts || !attempts->accepted || !attempts->has_passed_silent_one) return std::nullopt;
  return (attempts->accepted->host.contains(':') ? "ipv6:" : "ipv4:") + ToString(*attempts->accepted);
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

// The threads are never joined, because a lookup cannot be cancelled, and may take longer than the command may.
std::optional<std::string> TargetBehindSilentAddress(const std::string& address) {
  constexpr Duration kTimeout = Duration::Seconds(1);
  constexpr std::size_t kLookupsMax = 16;
  const auto name = ParseAddress(address);
  if (!name || name->host.contains(':') || name->host.find_first_not_of("0123456789.") == std::string::npos)
    return std::nullopt;
  std::packaged_task task([=] { return RaceForTarget(*name, kTimeout); });
  auto target = task.get_future();
  static auto* const kLookups = new io::ThreadWorker({.name = "lookup", .threads_max = kLookupsMax});
  kLookups->Add(std::move(task));
  const bool is_ready = target.wait_for(std::chrono::milliseconds(kTimeout.millis())) == std::future_status::ready;
  return is_ready ? target.get() : std::nullopt;
}

std::expected<void, std::string> ProbeServer(const std::string& address, std::ostream& warnings) {
  const auto target = ParseAddress(address);
  if (!target) return std::unexpected("invalid address: " + address);
  const auto attempts = io::TryAddresses(*target, kConnectTimeout);
  if (!attempts) return std::unexpected("failed to resolve " + address + ": " + attempts.error());
  for (const Endpoint& one : attempts->passed_over) warnings << "WARN: " << ToString(one) << " is not available\n";
  if (attempts->accepted) return {};
  return std::unexpected("no metasrv running on: " + address);
}

}  // namespace metasrv::client
