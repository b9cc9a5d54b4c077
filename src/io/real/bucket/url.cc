#include "io/real/bucket/url.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/escape.h"
#include "common/hex.h"
#include "common/parse.h"
#include "common/result.h"
#include "io/object_store.h"
#include "io/real/s3/text.h"

namespace metasrv::io {
namespace {

constexpr const char* kUrlForms = "use s3://BUCKET/PREFIX, file:///PATH or an absolute path";
constexpr const char* kSecretInUrl =
    "the URL must not hold credentials, because it appears in logs: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
    "or add ?credentials_file=/PATH. If an @ is part of a name, write it as %40";

struct UrlParameter {
  std::string_view name;
  std::string s3::Location::*field;
};
constexpr std::array<UrlParameter, 8> kUrlParameters = {{{"endpoint", &s3::Location::endpoint},
                                                         {"region", &s3::Location::region},
                                                         {"addressing", &s3::Location::addressing},
                                                         {"credentials_file", &s3::Location::credentials_file},
                                                         {"profile", &s3::Location::profile},
                                                         {"ca_file", &s3::Location::ca_file},
                                                         {"sse", &s3::Location::sse},
                                                         {"sse_kms_key_id", &s3::Location::sse_kms_key_id}}};

std::string Quoted(std::string_view text) { return "'" + EscapeControls(text, LineFeeds::kEscaped) + "'"; }

std::expected<std::string, std::string> Decoded(std::string_view text) {
  auto decoded = PercentDecode(text);
  if (!decoded) return std::unexpected("a % in the URL is not followed by two hexadecimal digits: write % as %25");
  if (std::ranges::any_of(*decoded, [](char c) { return static_cast<unsigned char>(c) < ' '; })) {
    return std::unexpected("the URL has a control character: remove it");
  }
  return std::move(*decoded);
}

ObjectLocation DirectoryAt(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return DirectoryLocation{std::move(path)};
}

std::expected<ObjectLocation, std::string> ParseFileUrl(std::string_view rest) {
  if (rest.starts_with("//")) rest.remove_prefix(2);
  if (Lowercase(rest).starts_with("localhost/")) rest.remove_prefix(rest.find('/'));
  if (!rest.starts_with('/')) {
    return std::unexpected("a file URL needs an absolute path, and so three slashes, as in file:///mnt/backups");
  }
  if (rest.find_first_of("?#") != std::string_view::npos) {
    return std::unexpected("a file URL has no parameters: write ? in a name as %3F, and # as %23");
  }
  ASSIGN_OR_RETURN(const auto path, Decoded(rest));
  return DirectoryAt(path);
}

std::expected<void, std::string> SetParameter(std::string_view pair, s3::Location& location) {
  const auto [spelled, encoded] = s3::SplitAt(pair, '=');
  const std::string name = Lowercase(spelled);
  const auto* known = std::ranges::find(kUrlParameters, name, &UrlParameter::name);
  if (known == kUrlParameters.end()) {
    const std::array secrets = {"key", "secret", "token", "password", "signature", "x-amz-"};
    if (std::ranges::any_of(secrets, [&](const char* word) { return name.contains(word); })) {
      return std::unexpected(kSecretInUrl);
    }
    return std::unexpected(
        "unknown parameter " + Quoted(spelled) +
        ": use endpoint, region, addressing, credentials_file, profile, ca_file, sse or sse_kms_key_id");
  }
  std::string& field = location.*known->field;
  if (!field.empty()) return std::unexpected("the parameter " + name + " is given twice: remove one");
  if (encoded.empty()) return std::unexpected("the parameter " + name + " has no value: give one, or remove it");
  if (encoded.contains('?')) return std::unexpected("the URL has a second ?: separate parameters with &");
  ASSIGN_OR_RETURN(field, Decoded(encoded));
  return {};
}

std::expected<ObjectLocation, std::string> ParseS3Url(std::string_view rest) {
  auto [path, query] = s3::SplitAt(rest, '?');
  // A secret key may contain slashes, so the @ of KEY:SECRET@BUCKET can be anywhere in the path.
  const auto [bucket, encoded_prefix] = s3::SplitAt(path, '/');
  if (bucket.contains('@') || (bucket.contains(':') && rest.contains('@'))) return std::unexpected(kSecretInUrl);
  if (rest.contains('#')) return std::unexpected("the URL has a fragment: remove it, or write # as %23");
  if (path.contains('&') && path.contains('=')) {
    return std::unexpected("parameters begin with ?, as in s3://BUCKET/PREFIX?region=REGION; write & in a name as %26");
  }
  s3::Location location;
  location.bucket = bucket;
  ASSIGN_OR_RETURN(const auto prefix, Decoded(encoded_prefix));
  for (std::string_view left = prefix; !left.empty();) {
    const std::string_view component = TakeUntil(left, '/');
    if (component == "." || component == "..") return std::unexpected("the prefix has a component . or ..: remove it");
    if (!component.empty()) location.prefix.append(component).append("/");
  }
  while (!query.empty()) {
    if (const std::string_view pair = TakeUntil(query, '&'); !pair.empty())
      RETURN_IF_ERROR(SetParameter(pair, location));
  }
  RETURN_IF_ERROR(s3::CheckLocation(location));
  return location;
}

}  // namespace

std::expected<ObjectLocation, std::string> ParseObjectUrl(std::string_view url) {
  if (url.starts_with('/')) return DirectoryAt(std::string(url));
  if (url.empty()) return std::unexpected(std::string("the URL is empty: ") + kUrlForms);
  const auto [spelled, rest] = s3::SplitAt(url, ':');
  const std::string scheme = Lowercase(spelled);
  if (scheme == "file") return ParseFileUrl(rest);
  if (!rest.starts_with("//"))
    return std::unexpected(std::string("this is neither a URL nor an absolute path: ") + kUrlForms);
  if (scheme == "s3") return ParseS3Url(rest.substr(2));
  if (scheme == "http" || scheme == "https") {
    return std::unexpected("name an S3 server as s3://BUCKET/PREFIX?endpoint=" + scheme + "://HOST:PORT");
  }
  return std::unexpected("unknown scheme " + Quoted(spelled) + ": " + kUrlForms);
}

}  // namespace metasrv::io
