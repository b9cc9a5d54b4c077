#include <algorithm>
#include <string_view>

#include "common/join.h"
#include "usage/description.h"

namespace metasrv::usage {
namespace {

std::vector<std::string> NamesOf(const std::vector<Command>& commands) {
  std::vector<std::string> names;
  for (const Command& command : commands) names.push_back(command.name);
  return names;
}

std::vector<std::string> NamesOf(const std::vector<Option>& options) {
  std::vector<std::string> names;
  for (const Option& option : options) names.insert(names.end(), option.names.begin(), option.names.end());
  return names;
}

// Returns the name of the shell function that completes `program`.
std::string ShellFunctionName(const Command& program) {
  std::string name = "_" + program.name;
  for (char& c : name) c = c == '-' ? '_' : c;
  return name;
}

// Puts `text` into single quotes for a shell. Each character that occurs in `also` is escaped with a backslash.
std::string Quoted(const std::string& text, std::string_view also = "") {
  std::string quoted = "'";
  for (const char c : text) {
    if (c == '\'') {
      quoted += "'\\''";
    } else {
      if (also.find(c) != std::string_view::npos) quoted += '\\';
      quoted += c;
    }
  }
  return quoted + "'";
}

std::string BashChoices(const Command& command, const std::string& within) {
  std::string text;
  for (const Option& option : command.options) {
    // Bash completes file names for a value without choices. Such an option needs an empty entry only if the command
    // has subcommands, which would otherwise be offered as its value.
    if (option.choices.empty() && (!option.takes_value || command.commands.empty())) continue;
    for (const std::string& name : option.names) {
      text += "    " + Quoted(within + " " + name) + ") COMPREPLY=($(compgen -W " +
              Quoted(JoinTexts(option.choices, " ")) + " -- \"$word\")); return ;;\n";
    }
  }
  return text;
}

constexpr std::string_view kZshSpecial = "\\[]:";

std::string ZshOptions(const Command& command) {
  std::string text;
  for (const Option& option : command.options) {
    const std::string value = !option.takes_value      ? ""
                              : option.choices.empty() ? ":value:_files"
                                                       : ":value:(" + JoinTexts(option.choices, " ") + ")";
    for (const std::string& name : option.names) {
      const std::string help = Quoted(option.help, kZshSpecial);
      text += " '*" + name + "[" + help.substr(1, help.size() - 2) + "]" + value + "'";
    }
  }
  return text;
}

std::string FishOptions(const Command& program, const Command& command, const std::string& condition) {
  std::string text;
  for (const Option& option : command.options) {
    text += "complete -c " + program.name + condition;
    for (const std::string& name : option.names) {
      text += name.starts_with("--") ? " -l " + name.substr(2) : " -s " + name.substr(1);
    }
    if (option.takes_value) text += " -r";
    if (!option.choices.empty()) text += " -f -a " + Quoted(JoinTexts(option.choices, " "));
    text += " -d " + Quoted(option.help) + "\n";
  }
  return text;
}

// Returns the `_arguments` call for a command, and those for its subcommands. Each line begins with `indent`.
std::string ZshArguments(const Command& command, const std::string& indent) {
  if (command.commands.empty()) {
    std::string operands;
    for (const Operand& operand : command.operands) operands += " " + Quoted(":" + operand.name + ": ");
    return indent + "_arguments" + ZshOptions(command) + operands + "\n";
  }
  std::string text = indent + "choices=(";
  for (const Command& subcommand : command.commands) text += " " + Quoted(subcommand.name + ":" + subcommand.help);
  text += ")\n" + indent + "state=\n" + indent + "_arguments -C" + ZshOptions(command) +
          " '1:command:->command' '*::argument:->argument'\n" + indent + "case $state in\n" + indent +
          "  command) _describe command choices ;;\n" + indent + "  argument) case $line[1] in\n";
  for (const Command& subcommand : command.commands) {
    text +=
        indent + "    " + subcommand.name + ")\n" + ZshArguments(subcommand, indent + "      ") + indent + "      ;;\n";
  }
  return text + indent + "  esac ;;\n" + indent + "esac\n";
}

// Returns the fish condition under which `command` is chosen. Fish only reports whether a word was seen, so the
// condition for `status` must exclude `backup status`.
std::string FishCondition(const Command& parent, const Command& command) {
  std::string condition = "__fish_seen_subcommand_from " + command.name;
  for (const Command& other : parent.commands) {
    if (&other != &command && std::ranges::count(other.commands, command.name, &Command::name) > 0) {
      condition += "; and not __fish_seen_subcommand_from " + other.name;
    }
  }
  return condition;
}

// Returns the completions for the subcommands of `parent`. `within` is the condition under which `parent` is on the
// command line, and is empty for the program itself.
std::string FishCommands(const Command& program, const Command& parent, const std::string& within) {
  const std::string unchosen =
      within.empty()
          ? "__fish_use_subcommand"
          : Quoted(within + "; and not __fish_seen_subcommand_from " + JoinTexts(NamesOf(parent.commands), " "));
  std::string text;
  for (const Command& command : parent.commands) {
    const std::string chosen = (within.empty() ? "" : within + "; and ") + FishCondition(parent, command);
    text += "complete -c " + program.name + " -f -n " + unchosen + " -a " + command.name + " -d " +
            Quoted(command.help) + "\n" + FishOptions(program, command, " -n " + Quoted(chosen)) +
            FishCommands(program, command, chosen);
  }
  return text;
}

// Returns bash code that sets `$command` to the words of the subcommand on the command line, or leaves it empty.
std::string BashFindCommand(const std::vector<Command>& commands) {
  std::vector<std::string> patterns;
  for (const Command& command : commands) patterns.push_back(Quoted(command.name));
  return "  for ((i = 1; i < COMP_CWORD; ++i)); do\n    words=${command:+$command }${COMP_WORDS[i]}\n    case $words "
         "in\n      " +
         JoinTexts(patterns, "|") + ") command=$words ;;\n    esac\n  done\n";
}

std::string BashWords(const Command& command, const std::string& name) {
  return "    " + Quoted(name) + ") words=" +
         Quoted(JoinTexts(NamesOf(command.commands), " ") + " " + JoinTexts(NamesOf(command.options), " ")) +
         (command.commands.empty() ? "" : " has_commands=1") + " ;;\n";
}

}  // namespace

// An option's value is completed as the name of a file, unless its choices are known.
std::string BashCompletion(const Command& program) {
  const std::string function = ShellFunctionName(program);
  const std::vector<Command> commands = AllCommands(program);
  std::string text =
      function + "() {\n  local word=${COMP_WORDS[COMP_CWORD]} command= has_commands= words i\n  COMPREPLY=()\n";
  if (!commands.empty()) text += BashFindCommand(commands);
  text += "  case \"$command ${COMP_WORDS[COMP_CWORD-1]}\" in\n" + BashChoices(program, "");
  for (const Command& command : commands) text += BashChoices(command, command.name);
  text += "  esac\n  case $command in\n" + BashWords(program, "");
  for (const Command& command : commands) text += BashWords(command, command.name);
  return text +
         "  esac\n  if [[ $word == -* || -n $has_commands ]]; then COMPREPLY=($(compgen -W \"$words\" -- \"$word\")); "
         "fi\n}\n" +
         "complete -o default -F " + function + " " + program.name + "\n";
}

std::string ZshCompletion(const Command& program) {
  const std::string function = ShellFunctionName(program);
  const char* locals = program.commands.empty() ? "" : "  local state line\n  local -a choices\n";
  return "#compdef " + program.name + "\n" + function + "() {\n" + locals + ZshArguments(program, "  ") + "}\n" +
         function + " \"$@\"\n";
}

std::string FishCompletion(const Command& program) {
  return FishOptions(program, program, program.commands.empty() ? "" : " -n __fish_use_subcommand") +
         FishCommands(program, program, "");
}

}  // namespace metasrv::usage
