#pragma once

#include <expected>
#include <string>
#include <vector>

#include "common/time.h"

// Generates keys, certificates and secrets, and returns each as the content of its file. Errors are texts for the
// operator.
namespace metasrv::ctl::pki {

using Text = std::expected<std::string, std::string>;

// Every node's certificate has this name, because a query node expects one name for all endpoints.
inline constexpr const char* kSharedName = "databend-meta";

// Returns 32 random bytes in hexadecimal, and a line feed.
[[nodiscard]] Text NewSecret();
[[nodiscard]] Text NewKey();
// Returns a self-signed CA certificate that is valid for ten years.
[[nodiscard]] Text NewAuthority(const std::string& name, const std::string& key, WallMillis now);

struct Authority {
  std::string certificate;
  std::string key;
};
// Returns a certificate for server and client use that is valid for a year. Its issuer is the first CA in `authority`.
[[nodiscard]] Text IssueCertificate(const Authority& authority, const std::vector<std::string>& hosts,
                                    const std::string& key, WallMillis now);

[[nodiscard]] bool IsIpAddress(const std::string& host);

}  // namespace metasrv::ctl::pki
