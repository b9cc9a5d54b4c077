#pragma once

#include <cstdint>
#include <string>

#include "server/access/policy.h"

namespace metasrv::server::access {

// A login as the operator has configured it.
struct Login {
  enum class Source : std::uint8_t {
    kApiUser,       // `grpc_api_user`
    kStrictTable,   // [grpc_auth]
    kLenientTable,  // [grpc_auth] with `strict = false`: the handshake admits any password
  };

  std::string user;
  std::string password;
  bool is_read_only = false;
  Source source = Source::kApiUser;
  bool is_status_only = false;  // implies `is_read_only`

  [[nodiscard]] Role role() const {
    if (is_status_only) return Role::kStatusOnly;
    return is_read_only ? Role::kReadOnly : Role::kReadWrite;
  }
  friend bool operator==(const Login&, const Login&) = default;
};

}  // namespace metasrv::server::access
