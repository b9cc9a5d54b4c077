#pragma once

#include <cstddef>
#include <string>

namespace metasrv::json {

// Why a text was refused.
struct ParseError {
  std::string reason;      // for example: missing field `seq`
  std::size_t column = 1;  // 1-based byte position in the text; just behind it when its end is what is wrong
  bool is_too_deep = false;
};

}  // namespace metasrv::json
