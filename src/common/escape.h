#pragma once

#include <string>
#include <string_view>

namespace metasrv {

enum class LineFeeds : unsigned char { kEscaped, kKept };

// `text` with visible escapes for what could forge a line or steer a terminal: control characters but the tab,
// Unicode's line separators and bidirectional overrides, and bytes that are not UTF-8. Valid JSON stays valid.
[[nodiscard]] std::string EscapeControls(std::string_view text, LineFeeds line_feeds);

// Returns `text` as it may appear within one line of a terminal or a log, whatever bytes it has.
[[nodiscard]] inline std::string Printable(std::string_view text) { return EscapeControls(text, LineFeeds::kEscaped); }

// How many bytes at the end of `text` begin a UTF-8 character that is not complete.
[[nodiscard]] std::size_t IncompleteUtf8Tail(std::string_view text);

}  // namespace metasrv
