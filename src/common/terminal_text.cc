#include "common/terminal_text.h"

#include "common/escape.h"

namespace metasrv {
namespace {

long& TerminalFlag(std::ostream& stream) {
  static const int kIndex = std::ios_base::xalloc();
  return stream.iword(kIndex);
}

}  // namespace

void MarkAsTerminal(std::ostream& stream) { TerminalFlag(stream) = 1; }

std::string OnOneLine(std::ostream& stream, std::string_view text) {
  return TerminalFlag(stream) != 0 ? EscapeControls(text, LineFeeds::kEscaped) : std::string(text);
}

void PrintOneLine(std::ostream& stream, std::string_view text) { stream << OnOneLine(stream, text) + '\n'; }

void PrintMessage(std::ostream& stream, std::string_view text) {
  std::string lines;
  for (const char c : text) {
    if (lines.ends_with('\n') && c != '\n' && TerminalFlag(stream) != 0) lines += "  ";
    lines += c;
  }
  stream << lines + '\n' << std::flush;
}

}  // namespace metasrv
