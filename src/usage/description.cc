#include "usage/description.h"

#include <CLI/CLI.hpp>
#include <utility>

namespace metasrv::usage {
namespace {

// Parses the choices of an option from its type name, which is the only place where CLI11 keeps them: "{a,b}", or
// "{a->0,b->1}" if they stand for numbers.
std::vector<std::string> ChoicesOf(const std::string& type) {
  std::vector<std::string> choices;
  const std::size_t begin = type.find('{');
  const std::size_t end = type.find('}', begin);
  if (begin == std::string::npos || end == std::string::npos) return choices;
  for (const std::string& choice : CLI::detail::split(type.substr(begin + 1, end - begin - 1), ',')) {
    choices.push_back(choice.substr(0, choice.find("->")));
  }
  return choices;
}

Option DescribeOption(const CLI::Option& option) {
  Option described;
  for (const std::string& name : option.get_snames()) described.names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) described.names.push_back("--" + name);
  described.help = option.get_description();
  described.takes_value = option.get_expected_max() != 0;
  described.is_required = option.get_required();
  described.choices = ChoicesOf(option.get_type_name());
  return described;
}

void AddTo(Command& command, const CLI::App& app) {
  const bool is_group = app.get_name().empty();  // CLI11 models an option group as a nameless subcommand
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty()) continue;  // CLI11 hides such an option from the help
    if (option->get_positional()) {
      command.operands.push_back({option->get_name(), option->get_description()});
    } else if (!is_group || option != app.get_help_ptr()) {
      command.options.push_back(DescribeOption(*option));
    }
  }
  for (const CLI::App* subcommand : app.get_subcommands([](const CLI::App*) { return true; })) {
    if (subcommand->get_name().empty()) {
      AddTo(command, *subcommand);
    } else {
      command.commands.push_back(Describe(*subcommand));
    }
  }
}

}  // namespace

Command Describe(const CLI::App& app) {
  Command command{app.get_name(), app.get_description()};
  AddTo(command, app);
  return command;
}

std::vector<Command> AllCommands(const Command& program) {
  std::vector<Command> all;
  for (const Command& command : program.commands) {
    all.push_back(command);
    for (Command& subcommand : AllCommands(command)) {
      subcommand.name = command.name + " " + subcommand.name;
      all.push_back(std::move(subcommand));
    }
  }
  return all;
}

}  // namespace metasrv::usage
