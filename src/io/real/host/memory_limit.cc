#include "io/real/host/memory_limit.h"

#include <sys/resource.h>
#include <unistd.h>

#include <absl/strings/str_split.h>
#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include "io/real/host/read_file.h"

namespace metasrv::io {
namespace {

bool HasMemoryController(const std::string& names) { return ("," + names + ",").contains(",memory,"); }

void KeepSmaller(std::optional<MemoryLimit>& smallest, MemoryLimit limit) {
  if (!smallest || limit.bytes < smallest->bytes) smallest = std::move(limit);
}

// A mounted cgroup hierarchy that may have the memory controller.
struct Mount {
  bool is_v2 = false;
  std::string root;  // the cgroup that appears at the mount point, without a trailing slash
  std::string mount_point;
};

// Parses a line of /proc/self/mountinfo: "36 27 0:32 ROOT POINT options [tags] - TYPE source OPTIONS" (proc(5)).
std::optional<Mount> ParseMount(const std::string& line) {
  constexpr std::size_t kFieldsMin = 10;
  const std::vector<std::string> fields = absl::StrSplit(line, ' ');
  if (fields.size() < kFieldsMin) return std::nullopt;
  const std::string& type = fields[fields.size() - 3];
  if (type != "cgroup2" && (type != "cgroup" || !HasMemoryController(fields.back()))) return std::nullopt;
  return Mount{type == "cgroup2", fields[3] == "/" ? "" : fields[3], fields[4]};
}

// Returns the path of this process's cgroup relative to the mount point. `cgroups` is the text of /proc/self/cgroup,
// with lines such as "4:memory:/a/b" in v1 and "0::/a/b" in v2.
std::string PathBelow(const Mount& mount, const std::string& cgroups) {
  for (const std::string& line : std::vector<std::string>(absl::StrSplit(cgroups, '\n'))) {
    const std::vector<std::string> fields = absl::StrSplit(line, ':');
    if (fields.size() < 3 || (mount.is_v2 ? !fields[1].empty() : !HasMemoryController(fields[1]))) continue;
    const std::string path = line.substr(fields[0].size() + fields[1].size() + 2);
    const bool is_below = path != "/" && path.starts_with(mount.root + "/");
    return is_below ? path.substr(mount.root.size()) : "";
  }
  return "";
}

void ReadLimitsOf(const std::string& directory, bool is_v2, const FileReader& read,
                  std::optional<MemoryLimit>& smallest) {
  const auto names = is_v2 ? std::vector{"/memory.max", "/memory.high"} : std::vector{"/memory.limit_in_bytes"};
  for (const char* name : names) {
    const std::string text = read(directory + name).value_or("max");
    std::uint64_t bytes = 0;
    const bool is_number = std::from_chars(text.data(), text.data() + text.size(), bytes).ec == std::errc();
    if (is_number) KeepSmaller(smallest, {bytes, "cgroup limit " + directory + name});
  }
}

}  // namespace

std::optional<MemoryLimit> CgroupMemoryLimit(const FileReader& read) {
  const std::string cgroups = read("/proc/self/cgroup").value_or("");
  std::optional<MemoryLimit> smallest;
  for (const std::string& line :
       std::vector<std::string>(absl::StrSplit(read("/proc/self/mountinfo").value_or(""), '\n'))) {
    const auto mount = ParseMount(line);
    if (!mount) continue;
    for (std::string path = PathBelow(*mount, cgroups); !path.empty(); path.erase(path.rfind('/'))) {
      ReadLimitsOf(mount->mount_point + path, mount->is_v2, read, smallest);
    }
    ReadLimitsOf(mount->mount_point, mount->is_v2, read, smallest);
  }
  return smallest;
}

SystemMemory ReadSystemMemory() {
  SystemMemory memory;
  const long pages = sysconf(_SC_PHYS_PAGES);
  memory.ram_bytes =
      pages > 0 ? static_cast<std::uint64_t>(pages) * static_cast<std::uint64_t>(getpagesize()) : UINT64_MAX;
  memory.limit = CgroupMemoryLimit([&memory](const std::string& path) {
    auto text = ReadFile(path);
    if (!text && text.error() != std::errc::no_such_file_or_directory) {
      memory.error = "cannot read " + path + ": " + text.error().message();
    }
    return text ? std::optional(*std::move(text)) : std::nullopt;
  });
  for (const auto& [resource, name] : {std::pair(RLIMIT_AS, "RLIMIT_AS"), std::pair(RLIMIT_DATA, "RLIMIT_DATA")}) {
    if (rlimit limit{}; getrlimit(resource, &limit) == 0) KeepSmaller(memory.limit, {limit.rlim_cur, name, true});
  }
  if (memory.limit && memory.limit->bytes >= memory.ram_bytes) memory.limit.reset();
  return memory;
}

}  // namespace metasrv::io
