#pragma once

#include <string>
#include <vector>

#include "usage/description.h"

namespace metasrv::usage {

// Implements the option --help-as, which prints a program's help as a manual page or as a shell completion script.
class HelpAs {
 public:
  // Adds the option to `app`. Requires: `app` outlives this object.
  explicit HelpAs(CLI::App& app, std::vector<ExitStatus> exit_statuses = {});

  // Returns whether the option was given, even if parsing failed at a later argument.
  [[nodiscard]] bool is_asked() const { return !format_.empty(); }
  [[nodiscard]] std::string Text() const;

 private:
  const CLI::App& app_;
  const std::vector<ExitStatus> exit_statuses_;
  std::string format_;
};

}  // namespace metasrv::usage
