#pragma once

#include <cstdint>
#include <string>

namespace metasrv::server::access {

// The expiry date of a certificate file that a node uses.
struct CertificateExpiry {
  std::string file;
  std::string setting;           // the configuration key that names the file
  std::uint64_t not_after = 0;   // seconds since 1970
  std::string date;              // `not_after` as text for the operator
  std::uint64_t not_before = 0;  // seconds since 1970
};

}  // namespace metasrv::server::access
