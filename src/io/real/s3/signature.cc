#include "io/real/s3/signature.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <absl/time/time.h>
#include <array>
#include <ctime>

#include "common/hex.h"
#include "io/real/s3/text.h"

namespace metasrv::io::s3 {
namespace {

using DigestBuffer = std::array<unsigned char, EVP_MAX_MD_SIZE>;

const unsigned char* BytesOf(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

// Digest and Hmac return an empty string on failure.
std::string Digest(const EVP_MD* kind, std::string_view bytes) {
  DigestBuffer digest{};
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, kind, nullptr) == 1) {
    return {digest.begin(), digest.begin() + size};
  }
  ERR_clear_error();
  return "";
}

std::string Hmac(std::string_view key, std::string_view text) {
  DigestBuffer digest{};
  unsigned size = 0;
  if (key.empty() || HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), BytesOf(text), text.size(),
                          digest.data(), &size) == nullptr) {
    return "";
  }
  return {digest.begin(), digest.begin() + size};
}

std::string Timestamp(std::time_t seconds) {
  return absl::FormatTime("%Y%m%dT%H%M%SZ", absl::FromTimeT(seconds), absl::UTCTimeZone());
}

}  // namespace

std::string CanonicalQuery(const Query& query) {
  std::string text;
  for (const auto& [name, value] : query) text += (text.empty() ? "" : "&") + name + "=" + PercentEncode(value);
  return text;
}

std::optional<Headers> Sign(const SignedParts& parts, Headers headers, const Credentials& credentials) {
  const std::string time = Timestamp(parts.unix_seconds);
  const std::string payload_hash = HexOf(Digest(EVP_sha256(), parts.body));
  headers["x-amz-date"] = time;
  headers["x-amz-content-sha256"] = payload_hash;
  if (!credentials.session_token.empty()) headers["x-amz-security-token"] = credentials.session_token;

  std::string canonical;
  for (const std::string_view line : {parts.method, parts.path, parts.query}) canonical.append(line).append("\n");
  std::string names;
  for (const auto& [name, value] : headers) {
    canonical.append(name).append(":").append(value).append("\n");
    names += (names.empty() ? "" : ";") + name;
  }
  const std::string request_hash = HexOf(Digest(EVP_sha256(), canonical + "\n" + names + "\n" + payload_hash));

  std::string key = "AWS4" + credentials.secret_key;
  std::string scope;
  for (const std::string& step :
       {time.substr(0, 8), std::string(parts.region), std::string(parts.service), std::string("aws4_request")}) {
    key = Hmac(key, step);
    scope += (scope.empty() ? "" : "/") + step;
  }
  const std::string signature = HexOf(Hmac(key, "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + request_hash));
  if (payload_hash.empty() || request_hash.empty() || signature.empty()) return std::nullopt;
  headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.access_key + "/" + scope +
                             ", SignedHeaders=" + names + ", Signature=" + signature;
  return headers;
}

std::optional<std::string> ContentMd5(std::string_view body) {
  const std::string digest = Digest(EVP_md5(), body);
  if (digest.empty()) return std::nullopt;
  DigestBuffer text{};
  const int size = EVP_EncodeBlock(text.data(), BytesOf(digest), static_cast<int>(digest.size()));
  return std::string(text.begin(), text.begin() + size);
}

}  // namespace metasrv::io::s3
