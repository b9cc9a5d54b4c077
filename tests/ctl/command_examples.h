#pragma once

#include <absl/strings/str_split.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "ctl/cli/command_line.h"

namespace metasrv::ctl {

using Words = std::vector<std::string>;

// Returns the name of each command and group of the manual page, with the first example of its help.
inline std::map<Words, Words> CommandExamples() {
  const auto text_of = [](const Words& arguments) { return ParseCommandLine(arguments, std::nullopt).error().text; };
  std::map<Words, Words> examples;
  for (const std::string& line : Words(absl::StrSplit(text_of({"--help-as", "man"}), '\n'))) {
    if (!line.starts_with(".SS ")) continue;
    std::string name = line.substr(4);
    std::erase(name, '\\');
    const Words parts = absl::StrSplit(text_of(absl::StrSplit(name + " --help", ' ')), "\n  databend-metactl ");
    EXPECT_GT(parts.size(), 1U) << name;
    examples[absl::StrSplit(name, ' ')] = absl::StrSplit(parts.at(1), absl::ByAnyChar(" \n"), absl::SkipEmpty());
  }
  EXPECT_GT(examples.size(), 40U);
  return examples;
}

}  // namespace metasrv::ctl
