#include "io/posix/socket_address.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>

#include "common/ids.h"

namespace metasrv::io {

int Resolve(const std::string& host, std::uint16_t port, int flags, Addresses& addresses) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  const std::string name(WithoutBrackets(host));
  const int error = getaddrinfo(name.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (error != 0) return error;
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> list(found, &freeaddrinfo);
  for (const addrinfo* one = list.get(); one != nullptr; one = one->ai_next) {
    // A name may stand in /etc/hosts twice.
    const auto is_same = [one](const auto& known) { return std::memcmp(&known, one->ai_addr, one->ai_addrlen) == 0; };
    if (std::ranges::none_of(addresses, is_same)) std::memcpy(&addresses.emplace_back(), one->ai_addr, one->ai_addrlen);
  }
  return 0;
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

socklen_t SizeOf(const sockaddr_storage& address) {
  return address.ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
}

std::expected<Addresses, LookupError> LookUp(const std::string& host, std::uint16_t port) {
  Addresses addresses;
  errno = 0;
  const int error = Resolve(host, port, 0, addresses);
  if (error == 0) return addresses;
  // glibc reports an unknown name also when it could not open /etc/hosts or a socket.
  if (error == EAI_SYSTEM || errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == EIO) {
    return std::unexpected(LookupError{false, "DNS resolution failed: " + std::string(std::strerror(errno))});
  }
  if (error == EAI_NONAME || error == EAI_NODATA) {
    return std::unexpected(LookupError{true, "Domain name not found: " + host});
  }
  return std::unexpected(LookupError{false, "DNS resolution failed: " + std::string(gai_strerror(error))});
}

Addresses ParseAddress(const std::string& host, std::uint16_t port) {
  Addresses addresses;
  Resolve(host, port, AI_NUMERICHOST, addresses);
  return addresses;
}

}  // namespace metasrv::io
