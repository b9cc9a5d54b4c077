#pragma once

#include <optional>
#include <string>

namespace CLI {
class App;
}  // namespace CLI

namespace metasrv::ctl {

// Groups the declared commands of `program` in the help text, and adds an example to each command.
void AddGroupsAndExamples(CLI::App& program);

// Returns the innermost subcommand that the arguments name. Requires: `program` has parsed the arguments.
[[nodiscard]] const CLI::App& NamedCommand(const CLI::App& program);
// Returns the subcommand or option of `command` that `word` is probably a misspelling of.
[[nodiscard]] std::optional<std::string> LikelyMeant(const CLI::App& command, const std::string& word);

// Returns the last lines of a usage error: the synopsis of the named command, and how to get its help.
[[nodiscard]] std::string ShortUsage(const CLI::App& program);
// For a command group such as `kv`, returns a line feed and the list of its subcommands. Otherwise returns "".
[[nodiscard]] std::string CommandChoices(const CLI::App& command);

}  // namespace metasrv::ctl
