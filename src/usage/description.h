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
  std::vector<std::string> choices = {};  // the only values, if there are few
};

// An argument that is known by its position.
struct Operand {
  std::string name = {};
  std::string help = {};
};

struct ExitStatus {
  int code = 0;
  std::string meaning = {};
};

// A program, or one of its commands.
struct Command {
  std::string name = {};
  std::string help = {};
  std::vector<Option> options = {};
  std::vector<Operand> operands = {};
  std::vector<Command> commands = {};
};

[[nodiscard]] Command Describe(const CLI::App& app);

// The commands of `program` at every level, each before its own, and named by all their words: "backup status".
[[nodiscard]] std::vector<Command> AllCommands(const Command& program);

// In the language of manual pages. `version` of the program.
[[nodiscard]] std::string ManPage(const Command& program, const std::string& version,
                                  const std::vector<ExitStatus>& exit_statuses);
// Scripts that the shells load.
[[nodiscard]] std::string BashCompletion(const Command& program);
[[nodiscard]] std::string ZshCompletion(const Command& program);
[[nodiscard]] std::string FishCompletion(const Command& program);

}  // namespace metasrv::usage
