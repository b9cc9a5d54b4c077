#pragma once

#include <string>
#include <vector>

#include "usage/description.h"

namespace metasrv::usage {

// The option with which a program describes itself to others than people: as a manual page or to a shell.
class HelpAs {
 public:
  // Adds the option. Requires: `app` outlives this.
  explicit HelpAs(CLI::App& app, std::vector<ExitStatus> exit_statuses = {});

  // Whether it was given. Parsing may have failed later.
  [[nodiscard]] bool is_asked() const { return !format_.empty(); }
  [[nodiscard]] std::string Text() const;

 private:
  const CLI::App& app_;
  const std::vector<ExitStatus> exit_statuses_;
  std::string format_;
};

}  // namespace metasrv::usage
