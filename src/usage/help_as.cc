#include "usage/help_as.h"

#include <CLI/CLI.hpp>
#include <utility>

#include "common/version.h"

namespace metasrv::usage {

HelpAs::HelpAs(CLI::App& app, std::vector<ExitStatus> exit_statuses)
    : app_(app), exit_statuses_(std::move(exit_statuses)) {
  app.add_option("--help-as", format_, "Print this help as a manual page, or as completions for a shell")
      ->check(CLI::IsMember({"man", "bash", "zsh", "fish"}));
}

std::string HelpAs::Text() const {
  const Command program = Describe(app_);
  if (format_ == "man") return ManPage(program, kProductVersion, exit_statuses_);
  if (format_ == "bash") return BashCompletion(program);
  return format_ == "zsh" ? ZshCompletion(program) : FishCompletion(program);
}

}  // namespace metasrv::usage
