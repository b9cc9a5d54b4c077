#pragma once

#include <istream>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "ctl/archive/backend.h"
#include "ctl/command_line.h"
#include "ctl/offline.h"
#include "io/file_system.h"
#include "io/worker.h"

namespace metasrv::ctl {

// What the tool may touch. Results go to `out`, everything said to people to `err` (metactl.md §0).
struct Terminal {
  io::FileSystem& files;
  io::Workers& workers;
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  bool err_is_terminal = false;
  std::ostream* unescaped_err = &err;  // the same terminal, but takes control sequences

  // Where to show progress; null when nobody watches.
  [[nodiscard]] std::ostream* watched() const { return err_is_terminal ? unescaped_err : nullptr; }
};

// The whole tool: reads the arguments after the program's name, does what they say and returns the exit code: 0, 1 for
// an error at run time, 2 for wrong usage (§1.2).
[[nodiscard]] int Run(std::vector<std::string> arguments, const std::optional<std::string>& address_from_environment,
                      const OpenDirectory& open_directory, const ArchiveBackend& archives, const Terminal& terminal);

}  // namespace metasrv::ctl
