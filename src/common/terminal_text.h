#pragma once

#include <ostream>
#include <string>
#include <string_view>

namespace metasrv {

// A stream to a terminal escapes control characters by itself (client/terminal.h), but it cannot tell a user's line
// feed from the program's. Text that holds keys, names or a server's words therefore passes one of these functions.
// For a stream to a pipe or a file they change nothing.

void MarkAsTerminal(std::ostream& stream);

// `text` as part of one line of `stream`: on a terminal, its line feeds are escaped.
[[nodiscard]] std::string OnOneLine(std::ostream& stream, std::string_view text);
// That, and a line feed.
void PrintOneLine(std::ostream& stream, std::string_view text);
// For a message that may have lines of its own. A terminal gets all but the first indented, so that none of them can
// pass for other output.
void PrintMessage(std::ostream& stream, std::string_view text);

}  // namespace metasrv
