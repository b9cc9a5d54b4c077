#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}  // namespace CLI

namespace metasrv::usage {

struct Option {
  std::vector<std::string> names = {};  // with their dashes, the short ones first
  std::string help = {};
  bool takes_value = false;
  bool is_required = false;
  std::vector<std::string> choices = {};  // the allowed values, if the option has a fixed set of them
};

// A positional argument.
struct Operand {
  std::string name = {};
  std::string help = {};
};

struct ExitStatus {
  int code = 0;
  std::string meaning = {};
};

// Describes a program or one of its subcommands, as the input for the manual page and the shell completions.
struct Command {
  std::string name = {};
  std::string help = {};
  std::vector<Option> options = {};
  std::vector<Operand> operands = {};
  std::vector<Command> commands = {};
};

[[nodiscard]] Command Describe(const CLI::App& app);

// Returns the subcommands of `program` at every level, each before its own subcommands. Each is named by its full path,
// such as "backup status".
[[nodiscard]] std::vector<Command> AllCommands(const Command& program);

// Returns a manual page in roff format. `version` is the version of the program.
[[nodiscard]] std::string ManPage(const Command& program, const std::string& version,
                                  const std::vector<ExitStatus>& exit_statuses);
// These functions return the completion script for each shell.
[[nodiscard]] std::string BashCompletion(const Command& program);
[[nodiscard]] std::string ZshCompletion(const Command& program);
[[nodiscard]] std::string FishCompletion(const Command& program);

}  // namespace metasrv::usage
