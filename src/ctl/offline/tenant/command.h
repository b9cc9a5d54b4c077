#pragma once

#include <string>

#include "ctl/offline/sources/backends.h"
#include "ctl/offline/sources/options.h"
#include "ctl/offline/tenant/filter.h"
#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl {

struct FilterTenantCommand {
  std::string tenant;
  std::string input;   // file to read; empty: standard input
  std::string output;  // file to write; empty: standard output
  bool dry_run = false;
  Unmarked unmarked = Unmarked::kFail;
  Missing missing = Missing::kFail;
  SourceOptions from = {};  // a source to replay instead of reading `input`
  bool json = false;
};

[[nodiscard]] CommandResult Execute(const FilterTenantCommand& command, const Backends& backends,
                                    const Terminal& terminal);

}  // namespace metasrv::ctl
