#pragma once

#include <string>

#include "ctl/cluster/choice.h"
#include "ctl/sources/backends.h"
#include "ctl/sources/options.h"
#include "ctl/terminal/terminal.h"

namespace metasrv::ctl {

struct SizesCommand {
  std::string grpc_address = {};
  SourceOptions from = {};  // if it has a URL, this is read instead of a cluster
  bool json = false;
};

[[nodiscard]] CommandResult Execute(const SizesCommand& command, const Probe& node, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const SizesCommand& command, const Backends& backends, const Terminal& terminal);

}  // namespace metasrv::ctl
