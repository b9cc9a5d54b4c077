#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace metasrv::json {

// What a parser does with a member that it does not know.
enum class UnknownMembers : std::uint8_t {
  kRefuse,  // for data that is stored again, which would lose the member
  kIgnore,  // for requests, and for text that is passed on unchanged
};

// The end of every error about stored data that is intact, but not understood.
inline constexpr std::string_view kNeedsNewerRelease = "; a newer release is needed to read this data";

// Why the parser has rejected a JSON text.
struct ParseError {
  std::string reason;        // for example: missing field `seq`
  std::size_t column = 1;    // the 1-based byte position of the error; one past the end if the text ends too early
  bool is_too_deep = false;  // the text exceeds the nesting limit
  // With UnknownMembers::kRefuse: the text has an unknown member or variant, and `reason` ends in kNeedsNewerRelease.
  bool is_unknown = false;
};

}  // namespace metasrv::json
