#include "io/real/daemon/resource_usage.h"

#include <sys/resource.h>

#include <ctime>
#include <sstream>
#include <string>

#include "io/real/host/read_file.h"
#include "io/real/posix/posix_file_system.h"

namespace metasrv::io {
namespace {

const std::time_t kStartTime = std::time(nullptr);

// Returns the number after `name` in the text of /proc/self/status, multiplied by `unit`.
std::optional<double> StatusField(const std::string& status, const std::string& name, double unit) {
  const std::size_t at = status.find(name);
  double number = 0;
  if (at == std::string::npos || !(std::istringstream(status.substr(at + name.size())) >> number)) return std::nullopt;
  return number * unit;
}

}  // namespace

ProcessUsage ReadProcessUsage() {
  const std::string status = ReadFile("/proc/self/status").value_or("");
  ProcessUsage usage;
  usage.cpu_seconds = static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
  usage.start_time_seconds = static_cast<double>(kStartTime);
  usage.resident_bytes = StatusField(status, "VmRSS:", 1024);
  usage.virtual_bytes = StatusField(status, "VmSize:", 1024);
  usage.threads = StatusField(status, "Threads:", 1);
  // The listing includes the descriptor that was opened to read it, which is not counted.
  if (const auto open = PosixFileSystem().List("/proc/self/fd"))
    usage.open_files = static_cast<double>(open->size() - 1);
  if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0) usage.files_max = static_cast<double>(limit.rlim_cur);
  return usage;
}

}  // namespace metasrv::io
