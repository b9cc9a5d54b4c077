#include <algorithm>

#include "common/join.h"
#include "usage/description.h"

namespace metasrv::usage {
namespace {

// Escapes `text` for roff, so that dashes stay dashes and no line begins with a control character.
std::string EscapeRoff(const std::string& text) {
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
  const auto bold = [](const std::string& name) { return "\\fB" + EscapeRoff(name) + "\\fR"; };
  std::string names = JoinTexts(option.names, ", ", bold);
  if (option.takes_value) names += " \\fIvalue\\fR";
  const std::string choices = option.choices.empty() ? "" : " One of: " + JoinTexts(option.choices, ", ");
  return ".TP\n" + names + "\n" + EscapeRoff(option.help) + "." + EscapeRoff(choices) + (choices.empty() ? "" : ".") +
         (option.is_required ? " Required." : "") + "\n";
}

std::string OptionsText(const Command& command) {
  std::string text;
  for (const Operand& operand : command.operands) {
    text += ".TP\n\\fI" + EscapeRoff(operand.name) + "\\fR\n" + EscapeRoff(operand.help) + ".\n";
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
  std::string text = ".TH " + EscapeRoff(title) + " 1 \"\" \"databend\\-meta " + EscapeRoff(version) +
                     "\"\n.SH NAME\n" + EscapeRoff(program.name) + " \\- " + EscapeRoff(program.help) +
                     "\n.SH SYNOPSIS\n.B " + EscapeRoff(program.name) + "\n[options]" +
                     (has_commands ? " [command [options]]" : "") + "\n.SH OPTIONS\n" + OptionsText(program);
  if (has_commands)
    text += ".SH COMMANDS\nA command that calls a node also takes the addresses, the login and the context above.\n";
  for (Command& command : AllCommands(program)) {
    std::erase_if(command.options, [&program](const Option& option) { return HasOption(program, option); });
    text += ".SS " + EscapeRoff(command.name) + "\n" + EscapeRoff(command.help) + ".\n" + OptionsText(command);
  }
  if (!exit_statuses.empty()) text += ".SH EXIT STATUS\n";
  for (const auto& [code, meaning] : exit_statuses)
    text += ".TP\n" + std::to_string(code) + "\n" + EscapeRoff(meaning) + ".\n";
  return text;
}

}  // namespace metasrv::usage
