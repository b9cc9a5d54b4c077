#pragma once

#include <optional>
#include <string>

namespace CLI {
class App;
}  // namespace CLI

namespace metasrv::ctl {

// Puts the declared commands of `program` into groups, and gives each its example.
void AddGroupsAndExamples(CLI::App& program);

// After parsing: the innermost command that the arguments name.
[[nodiscard]] const CLI::App& NamedCommand(const CLI::App& program);
// The subcommand or the option of `command` that `word` may be a misspelling of.
[[nodiscard]] std::optional<std::string> LikelyMeant(const CLI::App& command, const std::string& word);

// The end of a usage error: the synopsis of the command that was named, and where its help is.
[[nodiscard]] std::string ShortUsage(const CLI::App& program);
// A line with the commands of a group such as `kv`, after a line feed; empty for any other command.
[[nodiscard]] std::string CommandChoices(const CLI::App& command);

}  // namespace metasrv::ctl
