#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ctl/terminal/terminal.h"

// `init`: the files of a secured cluster (metactl.md §4.21).
namespace metasrv::ctl {

struct InitCommand {
  std::vector<std::string> hosts;
  std::string directory = "meta-cluster";
  std::optional<std::string> name = {};
  std::optional<std::string> backup_url = {};
  bool renew = false;
};

// Requires: the umask keeps new files private.
[[nodiscard]] CommandResult Execute(const InitCommand& command, const Terminal& terminal);

}  // namespace metasrv::ctl
