#pragma once

#include <optional>
#include <string>

#include "common/time.h"

namespace metasrv::io::s3 {

struct Credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token;               // may be empty
  std::optional<WallMillis> expires_at{};  // nullopt for static keys, which are read again for each request
};

}  // namespace metasrv::io::s3
