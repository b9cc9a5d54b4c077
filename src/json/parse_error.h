#pragma once

#include <cstddef>
#include <string>

namespace metasrv::json {

// Why the parser has rejected a JSON text.
struct ParseError {
  std::string reason;        // for example: missing field `seq`
  std::size_t column = 1;    // the 1-based byte position of the error; one past the end if the text ends too early
  bool is_too_deep = false;  // the text exceeds the nesting limit
};

}  // namespace metasrv::json
