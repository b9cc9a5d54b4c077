#include "io/real/posix/bind_port.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "io/real/posix/socket_address.h"

namespace metasrv::io {
namespace {

const char* RemedyOf(int error) {
  switch (error) {
    case EADDRINUSE:
      return ": another process listens there, or another key of this configuration names the same port; stop the one "
             "or change the other";
    case EADDRNOTAVAIL:
      return ": this machine has no such address; name one that `ip address` shows, or 0.0.0.0 (IPv4) or :: (and IPv6) "
             "for all of them";
    case EACCES: return ": ports below 1024 need the capability CAP_NET_BIND_SERVICE; grant it or choose a higher port";
    case EMFILE: return ": raise the limit of open files (`LimitNOFILE` of the unit, `ulimit -n`)";
    case EAFNOSUPPORT: return ": IPv6 is switched off on this machine; name an IPv4 address";
    default: return "";
  }
}

std::string Explain(int error) {
  return std::string(std::strerror(error)) + " (os error " + std::to_string(error) + ")" + RemedyOf(error);
}

bool SetOption(int socket_fd, int level, int name, int value) {
  return setsockopt(socket_fd, level, name, &value, sizeof value) == 0;
}

// Accepted connections inherit these options. A client may be silent for any time, but the kernel probes it after a
// minute. Errors are ignored: sandboxes lack some of the options, and the port works without them.
void TuneConnections(int socket_fd) {
  SetOption(socket_fd, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(socket_fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetOption(socket_fd, IPPROTO_TCP, TCP_KEEPIDLE, 60);
  SetOption(socket_fd, IPPROTO_TCP, TCP_KEEPINTVL, 10);
  SetOption(socket_fd, IPPROTO_TCP, TCP_KEEPCNT, 6);
}

// Errors: the system's number.
std::expected<int, int> Bind(const sockaddr_storage& address) {
  const int socket_fd = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket_fd < 0) return std::unexpected(errno);
  TuneConnections(socket_fd);
  const bool is_bound = SetOption(socket_fd, SOL_SOCKET, SO_REUSEADDR, 1) &&
                        (address.ss_family != AF_INET6 || SetOption(socket_fd, IPPROTO_IPV6, IPV6_V6ONLY, 0)) &&
                        bind(socket_fd, reinterpret_cast<const sockaddr*>(&address), SizeOf(address)) == 0;
  if (is_bound) return socket_fd;
  const int error = errno;
  close(socket_fd);
  return std::unexpected(error);
}

// With SO_REUSEADDR two processes can bind one address, and only listen(2) refuses one.
std::expected<int, int> Listen(const sockaddr_storage& address) {
  const auto socket_fd = Bind(address);
  if (!socket_fd || listen(*socket_fd, SOMAXCONN) == 0) return socket_fd;
  const int error = errno;
  close(*socket_fd);
  return std::unexpected(error);
}

// A name may have addresses that this machine lacks. These errors say that the machine has the address, or may have it.
bool FailsWholePort(int error) {
  return error == EADDRINUSE || error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

}  // namespace

std::expected<std::vector<std::string>, std::string> LocalAddressesOf(const std::string& host) {
  const auto addresses = Resolve(host, 0, AI_PASSIVE);
  if (!addresses) {
    if (addresses.error().local_error != 0) return std::unexpected(Explain(addresses.error().local_error));
    return std::unexpected(std::string(gai_strerror(addresses.error().code)) +
                           ": this machine can not resolve the name; correct it, add it to DNS or /etc/hosts, or name "
                           "an IP address");
  }
  std::vector<std::string> local;
  int failure = 0;
  for (const sockaddr_storage& address : *addresses) {
    const auto trial = Bind(address);
    if (trial) close(*trial);
    if (trial && std::ranges::count(local, HostText(address)) == 0) local.push_back(HostText(address));
    if (!trial && !FailsWholePort(failure)) failure = trial.error();
  }
  if (local.empty() || FailsWholePort(failure)) return std::unexpected(Explain(failure));
  return local;
}

std::expected<std::vector<int>, std::string> BindPort(const std::vector<std::string>& addresses, std::uint16_t port) {
  std::vector<int> bound;
  for (const std::string& text : addresses) {
    const Addresses parsed = ParseAddress(text, port);
    const auto one = parsed.empty() ? std::unexpected(EADDRNOTAVAIL) : Listen(parsed.front());
    if (!one) {
      std::ranges::for_each(bound, close);
      return std::unexpected(Explain(one.error()));
    }
    bound.push_back(*one);
  }
  return bound;
}

std::expected<std::vector<int>, std::string> DuplicateSockets(const std::vector<int>& sockets) {
  std::vector<int> copies;
  for (const int file : sockets) {
    const int copy = fcntl(file, F_DUPFD_CLOEXEC, 0);
    if (copy < 0) {
      const std::string reason = std::strerror(errno);
      std::ranges::for_each(copies, close);
      return std::unexpected(reason + ": raise the limit of open files (`LimitNOFILE` of the unit, `ulimit -n`)");
    }
    copies.push_back(copy);
  }
  return copies;
}

}  // namespace metasrv::io
