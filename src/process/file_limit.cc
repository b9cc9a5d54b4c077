#include "process/file_limit.h"

#include <algorithm>

#include "io/real/host/this_process.h"

namespace metasrv {
namespace {

// The number of descriptors that each kind of port leaves free for the stores, however many connections it is offered.
constexpr std::size_t kLeftFreeByClients = 512;
constexpr std::size_t kLeftFreeByPeers = 384;
constexpr std::size_t kLeftFreeByOperators = 256;
// A full client port takes this many more connections, out of those that it leaves to the peers.
constexpr std::size_t kClientReserve = 32;
// Databend's client replaces a connection after 20 s, so it does not return to one that was idle for this long.
constexpr Duration kWorkingClientIdleMax = Duration::Seconds(30);
// This many of the reserved descriptors are for the state store.
constexpr std::size_t kStateFilesMin = 128;
// If the state store's share reaches this value, enough for about 15 GiB, it keeps all its files open, which makes
// reads faster.
constexpr std::size_t kStateFilesUnlimitedFrom = 2048;
constexpr std::size_t kStateFilesMax = 8192;

std::size_t StateShare() { return std::clamp(io::RaiseFileLimit() / 8, kStateFilesMin, kStateFilesMax); }

std::size_t FilesLeftFreeBy(server::PortName port) {
  if (port == server::PortName::kClient) return kLeftFreeByClients;
  return port == server::PortName::kAdmin || port == server::PortName::kMetrics ? kLeftFreeByOperators
                                                                                : kLeftFreeByPeers;
}

}  // namespace

std::optional<int> FilesForState() {
  const std::size_t share = StateShare();
  return share < kStateFilesUnlimitedFrom ? std::optional(static_cast<int>(share)) : std::nullopt;
}

rpc::PortOptions ConnectionLimits(server::PortName port, std::size_t clients_max) {
  const std::size_t files =
      std::min(io::RaiseFileLimit() - (StateShare() - kStateFilesMin), clients_max + kLeftFreeByClients);
  const std::size_t connections_max = files - std::min(FilesLeftFreeBy(port), files / 2);
  if (port != server::PortName::kClient) return {connections_max};
  return {connections_max, kWorkingClientIdleMax, kClientReserve};
}

}  // namespace metasrv
