#include <algorithm>

#include "common/join.h"
#include "usage/description.h"

namespace metasrv::usage {
namespace {

// Text as it is: dashes stay dashes, and no line begins with a command of the language.
std::string Plain(const std::string& text) {
  std::string plain;
  for (const char c : text) {
    if (c == '-') {
      plain += "\\-";
    } else if (c == '\\') {
      plain += "\\e";
    } else {
      plain += c == '\n' ? ' ' : c;
    }
  }
  return (plain.starts_with('.') || plain.starts_with('\'') ? "\\&" : "") + plain;
}

std::string OptionText(const Option& option) {
  const auto bold = [](const std::string& name) { return "\\fB" + Plain(name) + "\\fR"; };
  std::string names = JoinTexts(option.names, ", ", bold);
  if (option.takes_value) names += " \\fIvalue\\fR";
  const std::string choices = option.choices.empty() ? "" : " One of: " + JoinTexts(option.choices, ", ");
  return ".TP\n" + names + "\n" + Plain(option.help) + "." + Plain(choices) + (choices.empty() ? "" : ".") +
         (option.is_required ? " Required." : "") + "\n";
}

std::string OptionsText(const Command& command) {
  std::string text;
  for (const Operand& operand : command.operands) {
    text += ".TP\n\\fI" + Plain(operand.name) + "\\fR\n" + Plain(operand.help) + ".\n";
  }
  for (const Option& option : command.options) text += OptionText(option);
  return text;
}

bool HasOption(const Command& command, const Option& option) {
  return std::ranges::any_of(command.options,
                             [&](const Option& own) { return own.names == option.names && own.help == option.help; });
}

}  // namespace

std::string ManPage(const Command& program, const std::string& version, const std::vector<ExitStatus>& exit_statuses) {
  std::string title = program.name;
  std::ranges::transform(title, title.begin(),
                         [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  const bool has_commands = !program.commands.empty();
  std::string text = ".TH " + Plain(title) + " 1 \"\" \"databend\\-meta " + Plain(version) + "\"\n.SH NAME\n" +
                     Plain(program.name) + " \\- " + Plain(program.help) + "\n.SH SYNOPSIS\n.B " + Plain(program.name) +
                     "\n[options]" + (has_commands ? " [command [options]]" : "") + "\n.SH OPTIONS\n" +
                     OptionsText(program);
  if (has_commands)
    text += ".SH COMMANDS\nA command that calls a node also takes the addresses, the login and the context above.\n";
  for (Command& command : AllCommands(program)) {
    std::erase_if(command.options, [&program](const Option& option) { return HasOption(program, option); });
    text += ".SS " + Plain(command.name) + "\n" + Plain(command.help) + ".\n" + OptionsText(command);
  }
  if (!exit_statuses.empty()) text += ".SH EXIT STATUS\n";
  for (const auto& [code, meaning] : exit_statuses)
    text += ".TP\n" + std::to_string(code) + "\n" + Plain(meaning) + ".\n";
  return text;
}

}  // namespace metasrv::usage
