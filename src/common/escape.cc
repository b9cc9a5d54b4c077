#include "common/escape.h"

#include <algorithm>
#include <bit>

#include "common/utf8.h"

namespace metasrv {
namespace {

// Returns the length of the UTF-8 character that begins with `lead`: 1 for ASCII and for a continuation byte.
std::size_t LengthOf(char lead) {
  return static_cast<std::size_t>(std::max(std::countl_one(static_cast<unsigned char>(lead)), 1));
}

// Requires: `character` is one UTF-8 character.
char32_t CodePointOf(std::string_view character) {
  char32_t code = static_cast<unsigned char>(character[0]) & (0xFFU >> character.size());
  for (const char byte : character.substr(1)) code = code << 6U | (static_cast<unsigned char>(byte) & 0x3FU);
  return code;
}

bool IsControlAboveAscii(char32_t code) {
  return (code >= 0x7F && code <= 0x9F) || (code >= 0x2028 && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069);
}

void AppendHex(const char* prefix, char32_t number, unsigned digits, std::string& out) {
  out += prefix;
  while (digits-- > 0) out += "0123456789abcdef"[(number >> (4 * digits)) & 15U];
}

}  // namespace

std::string EscapeControls(std::string_view text, LineFeeds line_feeds) {
  std::string out;
  out.reserve(text.size());
  while (true) {
    const auto plain = std::ranges::find_if(text, [](char c) { return c < ' ' || c > '~'; });
    out.append(text.begin(), plain);
    text = {plain, text.end()};
    if (text.empty()) return out;
    const auto byte = static_cast<unsigned char>(text[0]);
    std::string_view character = text.substr(0, LengthOf(text[0]));
    if (byte == '\n') {
      out += line_feeds == LineFeeds::kKept ? "\n" : "\\n";
    } else if ((byte < ' ' && byte != '\t') || (byte >= 0x80 && !IsUtf8(character))) {
      character = text.substr(0, 1);
      AppendHex("\\x", byte, 2, out);
    } else if (IsControlAboveAscii(CodePointOf(character))) {
      AppendHex("\\u", CodePointOf(character), 4, out);
    } else {
      out += character;
    }
    text.remove_prefix(character.size());
  }
}

std::size_t IncompleteUtf8Tail(std::string_view text) {
  constexpr std::size_t kTailMax = 3;
  for (std::size_t count = 1; count <= std::min(kTailMax, text.size()); ++count) {
    const char byte = text[text.size() - count];
    const bool is_continuation = (static_cast<unsigned char>(byte) & 0xC0U) == 0x80;
    if (!is_continuation) return LengthOf(byte) > count ? count : 0;
  }
  return 0;
}

}  // namespace metasrv
