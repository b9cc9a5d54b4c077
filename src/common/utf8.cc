#include "common/utf8.h"

#include <simdjson.h>

namespace metasrv {

bool IsUtf8(std::string_view bytes) { return simdjson::validate_utf8(bytes); }

}  // namespace metasrv
