#pragma once

#include <expected>
#include <string>
#include <vector>

#include "io/posix/tls_policy.h"
#include "server/config/config.h"

namespace metasrv::server {

struct ConfiguredTlsPolicy {
  io::TlsPolicy policy;
  std::vector<std::string> warnings;  // one for each configured group that OpenSSL lacks
};

// Reads `tls_min_protocol_version` and `tls_key_exchange_groups`. Errors: the text after "Error: ".
[[nodiscard]] std::expected<ConfiguredTlsPolicy, std::string> TlsPolicyOf(const Config& config);

}  // namespace metasrv::server
