#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "io/real/http/http_client.h"
#include "io/real/s3/credentials/credentials.h"

// AWS Signature Version 4. It is implemented here because CURLOPT_AWS_SIGV4 of libcurl 7.88 does not canonicalize the
// query, and cannot apply a clock offset.
namespace metasrv::io::s3 {

using Query = std::map<std::string, std::string>;  // names and values, not percent-encoded

struct SignedParts {
  std::string_view method;
  std::string_view path;   // percent-encoded
  std::string_view query;  // the result of CanonicalQuery
  std::string_view body;
  std::string_view region;
  std::int64_t unix_seconds = 0;
  std::string_view service = "s3";
};

inline constexpr const char* kCannotSign = "OpenSSL cannot compute HMAC-SHA256: check its configuration";

// Requires: no parameter name needs percent-encoding.
[[nodiscard]] std::string CanonicalQuery(const Query& query);
// Signs all `headers`, and returns them with the time, payload hash, session token and authorization added. Returns
// nullopt if OpenSSL fails.
[[nodiscard]] std::optional<Headers> Sign(const SignedParts& parts, Headers headers, const Credentials& credentials);
// Returns the value of the Content-MD5 header, or nullopt if OpenSSL offers no MD5, as in FIPS mode.
[[nodiscard]] std::optional<std::string> ContentMd5(std::string_view body);

}  // namespace metasrv::io::s3
