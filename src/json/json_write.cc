#include "json/json_write.h"

#include <fmt/compile.h>
#include <algorithm>
#include <array>
#include <cstring>

namespace metasrv::json {
namespace {

constexpr char kHexDigits[] = "0123456789abcdef";

// The letter after the backslash for characters that have a short escape, otherwise 0.
constexpr char ShortEscape(unsigned char c) {
  switch (c) {
    case '"': return '"';
    case '\\': return '\\';
    case '\b': return 'b';
    case '\t': return 't';
    case '\n': return 'n';
    case '\f': return 'f';
    case '\r': return 'r';
    default: return 0;
  }
}

constexpr bool NeedsEscape(unsigned char c) { return c < 0x20 || c == '"' || c == '\\'; }

void AppendEscaped(unsigned char c, std::string* out) {
  out->push_back('\\');
  if (char letter = ShortEscape(c); letter != 0) {
    out->push_back(letter);
    return;
  }
  out->append("u00");
  out->push_back(kHexDigits[c >> 4]);
  out->push_back(kHexDigits[c & 0xf]);
}

// How many characters `text` begins with that need no escape. Looks at eight at once, as long as there are as many.
std::size_t PlainSize(std::string_view text) {
  constexpr std::uint64_t kOnes = 0x0101010101010101;
  constexpr std::uint64_t kHighBits = 0x80 * kOnes;
  // Whether a byte is smaller than `limit`, which is at most 0x80.
  const auto any_below = [](std::uint64_t bytes, std::uint64_t limit) {
    return ((bytes - limit * kOnes) & ~bytes & kHighBits) != 0;
  };
  std::size_t at = 0;
  for (std::uint64_t bytes = 0; at + sizeof(bytes) <= text.size(); at += sizeof(bytes)) {
    std::memcpy(&bytes, text.data() + at, sizeof(bytes));
    if (any_below(bytes, 0x20) || any_below(bytes ^ '"' * kOnes, 1) || any_below(bytes ^ '\\' * kOnes, 1)) break;
  }
  while (at < text.size() && !NeedsEscape(static_cast<unsigned char>(text[at]))) ++at;
  return at;
}

// The text of one byte followed by a comma.
struct ByteText {
  char text[4];
  std::uint32_t size;
};

constexpr std::array<ByteText, 256> MakeByteTexts() {
  std::array<ByteText, 256> texts{};
  for (unsigned value = 0; value < 256; ++value) {
    ByteText& entry = texts[value];
    if (value >= 100) entry.text[entry.size++] = static_cast<char>('0' + value / 100);
    if (value >= 10) entry.text[entry.size++] = static_cast<char>('0' + value / 10 % 10);
    entry.text[entry.size++] = static_cast<char>('0' + value % 10);
    entry.text[entry.size++] = ',';
  }
  return texts;
}

constexpr std::array<ByteText, 256> kByteTexts = MakeByteTexts();

constexpr std::size_t kDigitsMax = 20;  // of an integer of 64 bits, with its sign

}  // namespace

void JsonWriter::Key(std::string_view name) {
  Append(name.size() + 3, [name](char* to) {
    *to++ = '"';
    to = std::copy(name.begin(), name.end(), to);
    *to++ = '"';
    *to++ = ':';
    return to;
  });
}

void JsonWriter::Null() { Raw("null"); }

void JsonWriter::Bool(bool value) { Raw(value ? "true" : "false"); }

void JsonWriter::U64(std::uint64_t value) {
  Append(kDigitsMax, [value](char* to) { return fmt::format_to(to, FMT_COMPILE("{}"), value); });
}

void JsonWriter::I64(std::int64_t value) {
  Append(kDigitsMax, [value](char* to) { return fmt::format_to(to, FMT_COMPILE("{}"), value); });
}

void JsonWriter::String(std::string_view text) {
  std::size_t plain = PlainSize(text);
  Append(plain + 2, [&](char* to) {
    *to++ = '"';
    to = std::copy_n(text.begin(), plain, to);
    if (plain == text.size()) *to++ = '"';
    return to;
  });
  if (plain == text.size()) return;
  while (plain < text.size()) {
    AppendEscaped(static_cast<unsigned char>(text[plain]), out_);
    text.remove_prefix(plain + 1);
    plain = PlainSize(text);
    out_->append(text, 0, plain);
  }
  out_->push_back('"');
}

void JsonWriter::Bytes(std::string_view bytes) {
  Append(4 * bytes.size() + 2, [bytes](char* to) {
    *to++ = '[';
    for (const char byte : bytes) {
      const ByteText& entry = kByteTexts[static_cast<unsigned char>(byte)];
      std::memcpy(to, entry.text, sizeof(entry.text));
      to += entry.size;
    }
    // In place of the comma after the last byte.
    if (!bytes.empty()) --to;
    *to++ = ']';
    return to;
  });
}

}  // namespace metasrv::json
