#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/config.h"

// The keys and variables that set nothing. Two exact rules decide which of them stop a start (config-and-cli.md §1.3).
namespace metasrv::config {

// Returns whether the dotted `path` is a key that an earlier version of upstream read, and that has no effect here.
[[nodiscard]] bool IsFormerKey(std::string_view path);

// Returns the variables that spell a setting under another prefix or with other underscores, each with the variable
// that does set it. That name is empty for a setting without a variable.
[[nodiscard]] std::map<std::string, std::string> MisspeltVariables(const Variables& variables);

// Returns one sentence with a remedy for each unknown key and each misspelt variable of `config`.
[[nodiscard]] std::vector<std::string> DescribeUnknownSettings(const Config& config);

}  // namespace metasrv::config
