#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "io/http/http_client.h"
#include "io/s3/credentials/credentials.h"

// AWS Signature Version 4. CURLOPT_AWS_SIGV4 of libcurl 7.88 does not canonicalize the query, and knows no clock
// offset.
namespace metasrv::io::s3 {

using Query = std::map<std::string, std::string>;  // not encoded

struct SignedParts {
  std::string_view method;
  std::string_view path;   // encoded
  std::string_view query;  // of CanonicalQuery
  std::string_view body;
  std::string_view region;
  std::int64_t unix_seconds = 0;
  std::string_view service = "s3";
};

inline constexpr const char* kCannotSign = "OpenSSL cannot compute HMAC-SHA256: check its configuration";

// Requires: no name needs encoding.
[[nodiscard]] std::string CanonicalQuery(const Query& query);
// `headers`, all of them signed, with time, payload hash, session token and authorization. nullopt: OpenSSL has failed.
[[nodiscard]] std::optional<Headers> Sign(const SignedParts& parts, Headers headers, const Credentials& credentials);
// The value of Content-MD5. nullopt: OpenSSL offers no MD5, as in FIPS mode.
[[nodiscard]] std::optional<std::string> ContentMd5(std::string_view body);

}  // namespace metasrv::io::s3
