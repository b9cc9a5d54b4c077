#pragma once

#include <expected>
#include <string>
#include <vector>

#include "config/config.h"
#include "io/real/posix/tls_policy.h"

namespace metasrv::config {

struct ConfiguredTlsPolicy {
  io::TlsPolicy policy;
  std::vector<std::string> warnings;  // one for each configured group that OpenSSL lacks
};

// Reads `tls_min_protocol_version` and `tls_key_exchange_groups`. Errors: the text after "Error: ".
[[nodiscard]] std::expected<ConfiguredTlsPolicy, std::string> TlsPolicyOf(const Config& config);

}  // namespace metasrv::config
