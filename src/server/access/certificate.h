#pragma once

#include <cstdint>
#include <string>

namespace metasrv::server::access {

// A certificate file that a node uses.
struct CertificateEnd {
  std::string file;
  std::string setting;          // that names the file
  std::uint64_t not_after = 0;  // seconds since 1970
  std::string date;             // the same for the operator
};

}  // namespace metasrv::server::access
