#pragma once

#include <ostream>

namespace metasrv::client {

// From now on, control characters in the standard streams of C++ and C are escaped where these lead to a terminal: keys
// and names come from other users. common/terminal_text.h handles line feeds. Pipes and files get every byte unchanged.
// Returns standard error without the escaping, for progress lines; null when that is no terminal.
// Requires: called once, before there are other threads, and after any std::ios::sync_with_stdio.
std::ostream* EscapeTerminalOutput();

}  // namespace metasrv::client
