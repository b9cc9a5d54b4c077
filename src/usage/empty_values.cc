#include "usage/empty_values.h"

#include <CLI/CLI.hpp>
#include <utility>

namespace metasrv::usage {
namespace {

// No argument of a process can contain this character.
constexpr char kEmptyMark = '\0';

}  // namespace

std::vector<std::string> EmptyValues::Marked(std::vector<std::string> arguments) {
  for (std::string& argument : arguments) {
    if (argument.empty() || (argument.starts_with("--") && argument.find('=') == argument.size() - 1))
      argument += kEmptyMark;
  }
  return arguments;
}

std::string EmptyValues::Unmarked(std::string argument) {
  if (argument.ends_with(kEmptyMark)) argument.pop_back();
  return argument;
}

CLI::Option* EmptyValues::Allow(CLI::Option* option) {
  allowed_.insert(option);
  return option;
}

// CLI11 runs the last transform first, so the other checks of an option never see the mark.
void EmptyValues::Check(CLI::App& app) const {
  for (CLI::Option* option : app.get_options()) {
    const auto unmark = [is_allowed = allowed_.contains(option)](std::string& text) -> std::string {
      if (!text.ends_with(kEmptyMark)) return "";
      text.pop_back();
      return text.empty() && !is_allowed ? "the value is empty" : "";
    };
    option->transform(CLI::Validator(unmark, ""));
  }
  for (CLI::App* below : app.get_subcommands([](CLI::App*) { return true; })) Check(*below);
}

}  // namespace metasrv::usage
