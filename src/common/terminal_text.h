#pragma once

#include <ostream>
#include <string>
#include <string_view>

// Prints text that contains keys, names or a server's message, so that it can neither control a terminal nor forge a
// line. Prose is escaped wherever it goes, because a pipe ends in a log or a terminal too. Only data stays raw there.
namespace metasrv {

// Prints one line of prose.
void PrintOneLine(std::ostream& stream, std::string_view text);
// Prints prose that may have several lines. All but the first are indented, so that none of them can be mistaken for
// other output.
void PrintMessage(std::ostream& stream, std::string_view text);

void MarkAsTerminal(std::ostream& stream);

// Returns `data` for use within one line of `stream`: escaped for a terminal, and otherwise unchanged.
[[nodiscard]] std::string DataFor(std::ostream& stream, std::string_view data);
// Prints DataFor(stream, data), followed by a line feed.
void PrintData(std::ostream& stream, std::string_view data);

}  // namespace metasrv
