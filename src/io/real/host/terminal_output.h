#pragma once

#include <ostream>

namespace metasrv::io {

// Escapes control characters in all later output of the C++ and C standard streams that lead to a terminal, because
// keys and names come from other users. common/terminal_text.h handles line feeds. Pipes and files get every byte
// unchanged.
// Returns an unescaped standard error stream for progress lines, or null if standard error is not a terminal.
// Requires: called once, before there are other threads, and after any std::ios::sync_with_stdio.
std::ostream* EscapeTerminalOutput();

// Does the same for a standard error that is no terminal, because a tool prints only prose there. Requires: as above.
void EscapePipedErrors();

}  // namespace metasrv::io
