#pragma once

#include <cstdint>
#include <functional>
#include <sstream>
#include <string>
#include <vector>

#include "ctl/backup/commands.h"
#include "io/sim/disk/sim_file_system.h"
#include "sim/storage/offline.h"
#include "sim/world/options.h"

namespace metasrv::sim {

// The machine on which an operator runs databend-metactl's offline commands. They take no virtual time.
class ToolMachine {
 public:
  // Which calls of a command may fail.
  struct Faults {
    std::uint64_t calls_max = 0;  // one of the first
    // Only calls below this directory, and the process survives. For a command that reads a data directory, because a
    // failed read there ends the real process.
    std::string below = {};
  };
  using Command = std::function<ctl::CommandResult()>;

  // `clock` outlives this.
  ToolMachine(const RunOptions& options, const io::Clock& clock, std::uint64_t seed);
  ToolMachine(const ToolMachine&) = delete;
  ToolMachine& operator=(const ToolMachine&) = delete;

  // Runs `command` until no fault has made it fail, and cuts the power afterwards. Calls `after_failure` between the
  // attempts, some of which a power cut follows.
  [[nodiscard]] ctl::CommandResult Run(const Faults& faults, const Command& command,
                                       const std::function<void()>& after_failure);

  [[nodiscard]] io::Result<DiskImage> Read(const std::string& raft_dir) const;

  // The next command's standard input.
  void SetInput(const std::string& text);
  // The lines of standard output since the last call.
  [[nodiscard]] std::vector<std::string> TakeOutput();

  [[nodiscard]] io::SimFileSystem& files() { return files_; }
  [[nodiscard]] Prng& random() { return random_; }
  [[nodiscard]] const stores::Backend& backend() const { return backend_; }
  [[nodiscard]] const ctl::Terminal& terminal() const { return terminal_; }
  [[nodiscard]] const ctl::OpenDirectory& open_directory() const { return backends_.open_directory; }
  [[nodiscard]] ctl::Backends& backends() { return backends_; }

 private:
  // Sets `has_struck` when its call comes.
  [[nodiscard]] io::SimFileSystem::Interceptor DrawFault(const Faults& faults, bool& has_struck);

  Prng random_;
  io::SimFileSystem files_;
  io::InlineWorkers workers_;
  io::SimEngineImages images_;
  std::istringstream in_;
  std::ostringstream out_;
  std::ostringstream err_;
  const stores::Backend backend_;
  const ctl::Terminal terminal_;
  ctl::Backends backends_;
};

}  // namespace metasrv::sim
