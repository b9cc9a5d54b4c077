#pragma once

#include <expected>
#include <string>
#include <vector>

#include "common/time.h"

// Keys, certificates and secrets, as the content of their files. Errors: for the operator.
namespace metasrv::ctl::pki {

using Text = std::expected<std::string, std::string>;

// The name in every node's certificate, because a query node expects one name for all endpoints.
inline constexpr const char* kSharedName = "databend-meta";

// 32 random bytes in hexadecimal, and a line feed.
[[nodiscard]] Text NewSecret();
[[nodiscard]] Text NewKey();
// Valid for ten years.
[[nodiscard]] Text NewAuthority(const std::string& name, const std::string& key, WallMillis now);

struct Authority {
  std::string certificate;
  std::string key;
};
// The certificate is for server and client use, and valid for a year. The issuer is the first CA of `authority`.
[[nodiscard]] Text IssueCertificate(const Authority& authority, const std::vector<std::string>& hosts,
                                    const std::string& key, WallMillis now);

[[nodiscard]] bool IsIpAddress(const std::string& host);

}  // namespace metasrv::ctl::pki
