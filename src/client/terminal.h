#pragma once

#include <ostream>

namespace metasrv::client {

// From now on, control characters in std::cout, std::cerr and C's stdout are escaped where these lead to a terminal:
// keys and names come from other users. What goes to a pipe or a file stays byte for byte.
// Returns standard error without the escaping, for progress lines; null when that is no terminal.
// Requires: called once, before there are other threads, and after any std::ios::sync_with_stdio.
std::ostream* EscapeTerminalOutput();

}  // namespace metasrv::client
