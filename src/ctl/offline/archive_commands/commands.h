#pragma once

#include <optional>
#include <string>

#include "ctl/offline/sources/backends.h"
#include "ctl/offline/sources/options.h"
#include "ctl/offline/terminal/terminal.h"

// The commands `backup status`, `backup verify` and `backup prune`, which work on a whole archive (metactl.md §6.5).
namespace metasrv::ctl {

struct BackupStatusCommand {
  SourceOptions from;
  bool json = false;
};

struct BackupVerifyCommand {
  SourceOptions from;
  std::optional<std::string> max_age = {};  // --max-age: the newest restorable point must not be older
  bool json = false;
};

struct BackupPruneCommand {
  SourceOptions from;                    // if `from.history` is set, that whole history is deleted
  std::optional<std::string> keep = {};  // --keep: the period that stays restorable, such as "7d"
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
