#pragma once

#include <string>
#include <string_view>

namespace metasrv {

// Whether EscapeControls escapes line feeds too.
enum class LineFeeds : unsigned char { kEscaped, kKept };

// Returns `text` with visible escapes for everything that could forge a line or control a terminal: control characters
// except the tab, Unicode line separators and bidirectional overrides, and invalid UTF-8. Valid JSON stays valid.
[[nodiscard]] std::string EscapeControls(std::string_view text, LineFeeds line_feeds);

// Escapes arbitrary bytes so that they are safe to print within one line of a terminal or a log.
[[nodiscard]] inline std::string Printable(std::string_view text) { return EscapeControls(text, LineFeeds::kEscaped); }

// Returns the number of bytes at the end of `text` that form an incomplete UTF-8 character.
[[nodiscard]] std::size_t IncompleteUtf8Tail(std::string_view text);

}  // namespace metasrv
