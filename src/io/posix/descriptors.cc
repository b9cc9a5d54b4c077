#include "io/posix/descriptors.h"

#include <poll.h>
#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <climits>

namespace metasrv::io {

// The kernel hands out the lowest free number, so the search begins at the highest. poll(2) reports POLLNVAL for a
// number that is not open.
bool HasFreeDescriptors(std::size_t count) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return true;
  std::array<pollfd, 128> probes{};
  std::size_t found = 0;
  for (rlim_t end = std::min<rlim_t>(limit.rlim_cur, INT_MAX); end > 0 && found < count;) {
    const std::size_t size = std::min<rlim_t>(probes.size(), end);
    for (std::size_t i = 0; i < size; ++i) probes[i] = {.fd = static_cast<int>(--end), .events = 0, .revents = 0};
    if (poll(probes.data(), size, 0) < 0) return true;
    for (std::size_t i = 0; i < size; ++i) found += (probes[i].revents & POLLNVAL) != 0 ? 1 : 0;
  }
  return found >= count;
}

}  // namespace metasrv::io
