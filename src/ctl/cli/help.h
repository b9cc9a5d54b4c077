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

}  // namespace metasrv::ctl
