#pragma once

#include <cstdint>
#include <functional>
#include <sstream>
#include <string>
#include <vector>

#include "ctl/offline/backup_commands/commands.h"
#include "io/sim/disk/sim_file_system.h"
#include "sim/base/options.h"
#include "sim/storage/offline.h"

namespace metasrv::sim {

// A simulated machine on which checkers run databend-metactl's offline commands, with file system faults and power
// cuts. The commands take no virtual time.
class ToolMachine {
 public:
  // Selects the file system calls of a command that may fail.
  struct Faults {
    std::uint64_t calls_max = 0;  // A fault hits one of this many first calls. 0 disables faults.
    // If set, only calls below this directory fail, and the command is never killed. A command that reads a data
    // directory needs this, because a failed read there would abort the simulator's own process.
    std::string below = {};
  };
  using Command = std::function<ctl::CommandResult()>;

  // `clock` must outlive this object.
  ToolMachine(const RunOptions& options, const io::Clock& clock, std::uint64_t seed);
  ToolMachine(const ToolMachine&) = delete;
  ToolMachine& operator=(const ToolMachine&) = delete;

  // Repeats `command` until no injected fault makes it fail, and then cuts the power. Calls `after_failure` after each
  // failed attempt, half of which also end in a power cut.
  [[nodiscard]] ctl::CommandResult Run(const Faults& faults, const Command& command,
                                       const std::function<void()>& after_failure);

  [[nodiscard]] io::Result<DiskImage> Read(const std::string& raft_dir) const;

  // Sets the standard input of the next command.
  void SetInput(const std::string& text);
  // Returns the lines that were written to standard output since the last call.
  [[nodiscard]] std::vector<std::string> TakeOutput();

  [[nodiscard]] io::SimFileSystem& files() { return files_; }
  [[nodiscard]] Prng& random() { return random_; }
  [[nodiscard]] const stores::Backend& backend() const { return backend_; }
  [[nodiscard]] const ctl::Terminal& terminal() const { return terminal_; }
  [[nodiscard]] const ctl::OpenDirectory& open_directory() const { return backends_.open_directory; }
  [[nodiscard]] ctl::Backends& backends() { return backends_; }

 private:
  // Returns an interceptor that fails one random call, and sets `has_struck` when it does.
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
