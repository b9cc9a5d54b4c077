#pragma once

#include <string>

#include "ctl/offline/sources/offline.h"
#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl {

struct DumpLogCommand {
  std::string raft_dir;
  bool decode_values = false;
  bool raw = false;
  bool json = false;
};

[[nodiscard]] CommandResult DumpLog(const DumpLogCommand& command, const OpenDirectory& open_directory,
                                    const Terminal& terminal);

}  // namespace metasrv::ctl
