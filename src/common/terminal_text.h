#pragma once

#include <ostream>
#include <string>
#include <string_view>

namespace metasrv {

// A stream to a terminal escapes control characters by itself (client/terminal.h), but it cannot distinguish a line
// feed in user data from one of the program. So text that contains keys, names or a server's message must pass through
// one of these functions. They do not change text for a pipe or a file.

void MarkAsTerminal(std::ostream& stream);

// Returns `text` for use within one line of `stream`. If `stream` is a terminal, line feeds are escaped.
[[nodiscard]] std::string OnOneLine(std::ostream& stream, std::string_view text);
// Prints OnOneLine(stream, text), followed by a line feed.
void PrintOneLine(std::ostream& stream, std::string_view text);
// Prints a message that may have several lines. On a terminal all lines but the first are indented, so that none of
// them can be mistaken for other output.
void PrintMessage(std::ostream& stream, std::string_view text);

}  // namespace metasrv
