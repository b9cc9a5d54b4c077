#include "io/real/posix/socket_address.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>

#include "common/ids.h"

namespace metasrv::io {
namespace {

bool IsLocalError(int error) { return error == EMFILE || error == ENFILE || error == ENOMEM || error == EIO; }

// Returns the errno that has kept a failed lookup from reading /etc/hosts or opening a socket, or 0. glibc may report
// an unknown name in that case. Each later NSS module can overwrite errno, so this function also repeats the read.
int LocalErrorOfLookup() {
  if (IsLocalError(errno)) return errno;
  const int file = open(_PATH_HOSTS, O_RDONLY | O_CLOEXEC);
  char byte = 0;
  const int error = file < 0 || read(file, &byte, 1) < 0 ? errno : 0;
  if (file >= 0) close(file);
  return IsLocalError(error) ? error : 0;
}

}  // namespace

std::expected<Addresses, ResolveError> Resolve(const std::string& host, std::uint16_t port, int flags) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  const std::string name(WithoutBrackets(host));
  errno = 0;
  if (const int code = getaddrinfo(name.c_str(), std::to_string(port).c_str(), &hints, &found); code != 0) {
    // A numeric address needs no lookup, and its caller must not block on a file.
    return std::unexpected(ResolveError{code, (flags & AI_NUMERICHOST) != 0 ? 0 : LocalErrorOfLookup()});
  }
  Addresses addresses;
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> list(found, &freeaddrinfo);
  for (const addrinfo* one = list.get(); one != nullptr; one = one->ai_next) {
    // /etc/hosts may list a name twice, so skip duplicates.
    const auto is_same = [one](const auto& known) { return std::memcmp(&known, one->ai_addr, one->ai_addrlen) == 0; };
    if (std::ranges::none_of(addresses, is_same)) std::memcpy(&addresses.emplace_back(), one->ai_addr, one->ai_addrlen);
  }
  return addresses;
}

std::string AddressText(const sockaddr_storage& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (address.ss_family == AF_INET) {
    const auto& ipv4 = reinterpret_cast<const sockaddr_in&>(address);
    inet_ntop(AF_INET, &ipv4.sin_addr, text.data(), text.size());
    return metasrv::ToString({text.data(), ntohs(ipv4.sin_port)});
  }
  const auto& ipv6 = reinterpret_cast<const sockaddr_in6&>(address);
  const std::uint16_t port = ntohs(ipv6.sin6_port);
  if (IN6_IS_ADDR_V4MAPPED(&ipv6.sin6_addr)) {
    inet_ntop(AF_INET, &ipv6.sin6_addr.s6_addr[12], text.data(), text.size());
    return metasrv::ToString({text.data(), port});
  }
  inet_ntop(AF_INET6, &ipv6.sin6_addr, text.data(), text.size());
  return metasrv::ToString({text.data(), port});
}

std::string HostText(const sockaddr_storage& address) {
  std::array<char, NI_MAXHOST> text{};
  getnameinfo(reinterpret_cast<const sockaddr*>(&address), SizeOf(address), text.data(), text.size(), nullptr, 0,
              NI_NUMERICHOST);
  const std::string host = text.data();
  return host.starts_with("::ffff:") && host.contains('.') ? host.substr(host.rfind(':') + 1) : host;
}

socklen_t SizeOf(const sockaddr_storage& address) {
  return address.ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
}

std::expected<Addresses, LookupError> LookUp(const std::string& host, std::uint16_t port) {
  const auto addresses = Resolve(host, port, 0);
  if (addresses) return *addresses;
  const auto [code, local_error] = addresses.error();
  if (local_error == 0 && (code == EAI_NONAME || code == EAI_NODATA)) {
    return std::unexpected(LookupError{true, "Domain name not found: " + host});
  }
  const std::string reason = local_error != 0 ? std::strerror(local_error) : gai_strerror(code);
  return std::unexpected(LookupError{false, "DNS resolution failed: " + reason});
}

Addresses ParseAddress(const std::string& host, std::uint16_t port) {
  return Resolve(host, port, AI_NUMERICHOST).value_or(Addresses());
}

}  // namespace metasrv::io
