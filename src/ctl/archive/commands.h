#pragma once

#include <optional>
#include <string>

#include "ctl/sources/backends.h"
#include "ctl/sources/options.h"
#include "ctl/terminal/terminal.h"

// The commands about an archive as a whole (metactl.md §4.19).
namespace metasrv::ctl {

struct BackupStatusCommand {
  SourceOptions from;
  bool json = false;
};

struct BackupVerifyCommand {
  SourceOptions from;
  std::optional<std::string> max_age = {};  // a duration
  bool json = false;
};

struct BackupPruneCommand {
  SourceOptions from;                    // its `history` is deleted whole
  std::optional<std::string> keep = {};  // a duration
  bool apply = false;
  bool json = false;
};

[[nodiscard]] CommandResult Execute(const BackupStatusCommand& command, const Backends& backends,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const BackupVerifyCommand& command, const Backends& backends,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const BackupPruneCommand& command, const Backends& backends,
                                    const Terminal& terminal);

}  // namespace metasrv::ctl
