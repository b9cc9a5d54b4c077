#include "client/address.h"
#include "io/real/posix/thread_workers.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <fcntl.h>
#include <poll.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <future>
#include <memory>
#include <span>
#include <vector>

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

// Connects to the addresses of a name in turn, without waiting for the earlier ones to fail (RFC 8305).
class Race {
 public:
  // Returns the index of the first address that accepts within `timeout`.
  std::optional<std::size_t> Run(const addrinfo* next, Duration timeout) {
    using Clock = std::chrono::steady_clock;
    constexpr int kHeadStartMillis = 100;
    const auto end = Clock::now() + std::chrono::milliseconds(timeout.millis());
    while ((next != nullptr || IsAnyPending(attempts_.size())) && Clock::now() < end) {
      if (next != nullptr) Start(*std::exchange(next, next->ai_next));
      if (!IsAnyPending(attempts_.size())) continue;
      poll(attempts_.data(), attempts_.size(), kHeadStartMillis);
      for (std::size_t i = 0; i < attempts_.size(); ++i) {
        if (attempts_[i].revents == POLLOUT) return i;
        if (attempts_[i].revents != 0) attempts_[i].fd = -1;
      }
    }
    return std::nullopt;
  }

  // Returns whether one of the first `count` addresses has neither accepted nor failed.
  [[nodiscard]] bool IsAnyPending(std::size_t count) const {
    return std::ranges::any_of(std::span(attempts_).first(count),
                               [](const pollfd& attempt) { return attempt.fd >= 0; });
  }
  [[nodiscard]] Socket Take(std::size_t index) { return std::move(sockets_[index]); }

 private:
  void Start(const addrinfo& target) {
    const int file =
        sockets_.emplace_back(socket(target.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)).descriptor();
    const bool has_begun = connect(file, target.ai_addr, target.ai_addrlen) == 0 || errno == EINPROGRESS;
    attempts_.push_back({.fd = has_begun ? file : -1, .events = POLLOUT, .revents = 0});
  }

  std::vector<Socket> sockets_;
  std::vector<pollfd> attempts_;  // `fd` is negative after a failure
};

std::optional<std::string> RaceForTarget(const Endpoint& name, Duration timeout) {
  const auto all = Resolve(name);
  if (!all || (*all)->ai_next == nullptr) return std::nullopt;
  Race race;
  const auto winner = race.Run(all->get(), timeout);
  if (!winner || !race.IsAnyPending(*winner)) return std::nullopt;
  const addrinfo* address = all->get();
  for (std::size_t i = 0; i < *winner; ++i) address = address->ai_next;
  return (address->ai_family == AF_INET6 ? "ipv6:" : "ipv4:") + ToString(Endpoint{NumericHost(*address), name.port});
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

std::optional<Socket> Socket::Dial(const Endpoint& target, Duration timeout) {
  const auto all = Resolve(target);
  Race race;
  const auto winner = all ? race.Run(all->get(), timeout) : std::nullopt;
  if (!winner) return std::nullopt;
  Socket dialled = race.Take(*winner);
  fcntl(dialled.descriptor_, F_SETFL, 0);
  const timeval limit{timeout.millis() / 1000, 0};
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    setsockopt(dialled.descriptor_, SOL_SOCKET, option, &limit, sizeof limit);
  return dialled;
}

Socket::~Socket() {
  if (descriptor_ >= 0) close(descriptor_);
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
  const auto all = Resolve(*target);
  if (!all) return std::unexpected("failed to resolve " + address + ": " + all.error());
  const auto winner = Race().Run(all->get(), kConnectTimeout);
  std::size_t index = 0;
  for (const addrinfo* one = all->get(); one != nullptr; one = one->ai_next) {
    if (winner == index++) return {};
    warnings << "WARN: " << ToString(Endpoint{NumericHost(*one), target->port}) << " is not available\n";
  }
  return std::unexpected("no metasrv running on: " + address);
}

}  // namespace metasrv::client
