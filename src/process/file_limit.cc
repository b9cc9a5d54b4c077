#include "process/file_limit.h"

#include <sys/resource.h>

#include <algorithm>

namespace metasrv {
namespace {

// More files than this are of no use.
constexpr rlim_t kFilesMax = 1'000'000;
// The files that a port leaves to the stores when its callers take all others.
constexpr std::size_t kSparedByClients = 512;
constexpr std::size_t kSparedByPeers = 384;
constexpr std::size_t kSparedByOperators = 256;
// So many of them are for the state.
constexpr std::size_t kStateFilesMin = 128;
// From this share on, about 15 GiB of state, the state keeps all its files open, which makes reads faster.
constexpr std::size_t kStateFilesAmple = 2048;
constexpr std::size_t kStateFilesMax = 8192;

std::size_t StateShare() { return std::clamp(RaiseFileLimit() / 8, kStateFilesMin, kStateFilesMax); }

std::size_t SparedBy(server::PortName port) {
  if (port == server::PortName::kClient) return kSparedByClients;
  return port == server::PortName::kAdmin || port == server::PortName::kMetrics ? kSparedByOperators : kSparedByPeers;
}

}  // namespace

std::size_t RaiseFileLimit() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return 1024;
  const rlim_t before = files.rlim_cur;
  files.rlim_cur = std::max(files.rlim_cur, std::min(files.rlim_max, kFilesMax));
  return setrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_cur : before;
}

std::optional<int> FilesForState() {
  const std::size_t share = StateShare();
  return share < kStateFilesAmple ? std::optional(static_cast<int>(share)) : std::nullopt;
}

std::size_t ConnectionsMax(server::PortName port, std::size_t clients_max) {
  const std::size_t files =
      std::min(RaiseFileLimit() - (StateShare() - kStateFilesMin), clients_max + kSparedByClients);
  return files - std::min(SparedBy(port), files / 2);
}

}  // namespace metasrv
