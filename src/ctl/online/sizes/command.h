#pragma once

#include <string>

#include "ctl/offline/sources/backends.h"
#include "ctl/offline/sources/options.h"
#include "ctl/offline/terminal/terminal.h"
#include "ctl/online/cluster/choice.h"

namespace metasrv::ctl {

struct SizesCommand {
  std::string grpc_address = {};
  SourceOptions from = {};  // if it has a URL, this is read instead of a cluster
  bool json = false;
};

[[nodiscard]] CommandResult Execute(const SizesCommand& command, const Probe& node, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const SizesCommand& command, const Backends& backends, const Terminal& terminal);

}  // namespace metasrv::ctl
