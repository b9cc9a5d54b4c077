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

std::string DataFor(std::ostream& stream, std::string_view data) {
  return TerminalFlag(stream) != 0 ? Printable(data) : std::string(data);
}

void PrintData(std::ostream& stream, std::string_view data) { stream << DataFor(stream, data) + '\n'; }

void PrintOneLine(std::ostream& stream, std::string_view text) { stream << Printable(text) + '\n'; }

void PrintMessage(std::ostream& stream, std::string_view text) {
  std::string lines;
  for (const char c : EscapeControls(text, LineFeeds::kKept)) {
    if (lines.ends_with('\n') && c != '\n' && c != ' ') lines += "  ";
    lines += c;
  }
  stream << lines + '\n' << std::flush;
}

}  // namespace metasrv
