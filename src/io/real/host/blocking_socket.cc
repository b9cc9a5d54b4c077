#include "io/real/host/blocking_socket.h"

#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <memory>

#include "common/result.h"

namespace metasrv::io {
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
  [[nodiscard]] BlockingSocket Take(std::size_t index) { return std::move(sockets_[index]); }

 private:
  void Start(const addrinfo& target) {
    const int file =
        sockets_.emplace_back(socket(target.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)).descriptor();
    const bool has_begun = connect(file, target.ai_addr, target.ai_addrlen) == 0 || errno == EINPROGRESS;
    attempts_.push_back({.fd = has_begun ? file : -1, .events = POLLOUT, .revents = 0});
  }

  std::vector<BlockingSocket> sockets_;
  std::vector<pollfd> attempts_;  // `fd` is negative after a failure
};

}  // namespace

std::optional<BlockingSocket> BlockingSocket::Dial(const Endpoint& target, Duration timeout) {
  const auto all = Resolve(target);
  Race race;
  const auto winner = all ? race.Run(all->get(), timeout) : std::nullopt;
  if (!winner) return std::nullopt;
  BlockingSocket dialled = race.Take(*winner);
  fcntl(dialled.descriptor_, F_SETFL, 0);
  const timeval limit{timeout.millis() / 1000, 0};
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    setsockopt(dialled.descriptor_, SOL_SOCKET, option, &limit, sizeof limit);
  return dialled;
}

BlockingSocket::~BlockingSocket() {
  if (descriptor_ >= 0) close(descriptor_);
}

void BlockingSocket::Send(std::string_view bytes) const { send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL); }

std::size_t BlockingSocket::Receive(std::span<char> bytes) const {
  return static_cast<std::size_t>(std::max<ssize_t>(recv(descriptor_, bytes.data(), bytes.size(), 0), 0));
}

std::expected<DialAttempts, std::string> TryAddresses(const Endpoint& target, Duration timeout) {
  ASSIGN_OR_RETURN(const AddressList all, Resolve(target));
  Race race;
  const auto winner = race.Run(all.get(), timeout);
  DialAttempts attempts;
  for (const addrinfo* one = all.get(); one != nullptr && !attempts.accepted; one = one->ai_next) {
    Endpoint address{NumericHost(*one), target.port};
    if (winner == attempts.passed_over.size()) {
      attempts.accepted = std::move(address);
    } else {
      attempts.passed_over.push_back(std::move(address));
    }
  }
  attempts.has_passed_silent_one = winner && race.IsAnyPending(*winner);
  return attempts;
}

bool HasSeveralAddresses(const Endpoint& target) {
  const auto all = Resolve(target);
  return all && (*all)->ai_next != nullptr;
}

}  // namespace metasrv::io
