#include "io/s3/client.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <initializer_list>
#include <random>
#include <utility>

#include "common/escape.h"
#include "common/text_encoding.h"
#include "io/files.h"
#include "io/s3/text.h"
#include "io/s3/xml.h"

namespace metasrv::io::s3 {
namespace {

constexpr int kAttemptsMax = 4;
constexpr std::size_t kDocumentBytesMax = std::size_t{8} << 20U;
constexpr std::size_t kQuotedBytesMax = 300;
// S3 tolerates 15 minutes. A refusal with less skew than this has another cause.
constexpr std::int64_t kSkewSecondsMin = 240;

bool IsOneOf(std::string_view code, std::initializer_list<std::string_view> codes) {
  return std::ranges::find(codes, code) != codes.end();
}

std::int64_t UnixSeconds() {
  return std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

bool IsSuccess(const Request& request, const HttpResponse& response) {
  if (response.status / 100 != 2) return false;
  switch (request.expect) {
    case Expect::kNothing: return TrimSpace(response.body).empty();
    case Expect::kETag: return !response.Header("etag").empty() && TrimSpace(response.body).empty();
    case Expect::kObject: return true;
    case Expect::kDocument: return IsDocument(response.body, request.root);
  }
  return false;
}

bool IsTransient(const Failure& failure) {
  if (failure.error.kind == ErrorKind::kNoSpace) return false;
  if (IsOneOf(failure.code, {"InternalError", "ServiceUnavailable", "SlowDown", "RequestTimeout", "OperationAborted",
                             "BadDigest", "XAmzContentSHA256Mismatch", "IncompleteBody"})) {
    return true;
  }
  const long status = failure.status;
  return (status >= 500 && status != 501) || status == 429 || status == 408 || (status == 200 && failure.code.empty());
}

std::string RemedyFor(HttpFailure::Kind kind) {
  using enum HttpFailure::Kind;
  if (kind == kUntrusted) return "; give the server's CA certificate as ca_file=/PATH in the URL";
  if (kind == kTlsHandshake) return "; if the server has no TLS, begin the endpoint with http://";
  return kind == kConnect || kind == kConnectTimeout ? "; check the endpoint and the network" : "";
}

std::string RemedyFor(const std::string& code, long status, const CredentialSource& credentials) {
  if (code == "NoSuchBucket") return "create the bucket, or correct its name";
  if (IsOneOf(code, {"InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "InvalidTokenId"})) {
    return "check the credentials in " + credentials.Describe();
  }
  if (IsOneOf(code, {"ExpiredToken", "TokenRefreshRequired"})) return "renew the token in " + credentials.Describe();
  if (code == "AccessDenied") return "allow this action for the access key in " + credentials.Describe();
  if (code == "RequestTimeTooSkewed") return "set the clock of this machine";
  if (code == "AuthorizationHeaderMalformed" || status / 100 == 3)
    return "give the bucket's region and endpoint in the URL";
  if (code.empty() && status < 500 && status != 429) return "check that the endpoint is the S3 API, and its scheme";
  return "";
}

}  // namespace

std::uint64_t RandomNumber() {
  std::random_device device;
  return (std::uint64_t{device()} << 32U) | device();
}

Client::Client(FileSystem& files, Location location, const Environment& environment, const Timeouts& timeouts,
               bool retries)
    : files_(files),
      location_(std::move(location)),
      timeouts_(timeouts),
      retries_(retries),
      credentials_(files, location_, environment),
      region_(location_.region) {}

Answer Client::Send(const Request& request) {
  bool may_time_out = request.retries_timeout;
  for (int attempt = 1;; ++attempt) {
    const std::string region = Region();
    const std::int64_t now = UnixSeconds() + clock_offset_seconds_;
    auto response = SendOnce(request, region, now);
    if (response && IsSuccess(request, *response)) return *std::move(response);
    Failure failure;
    bool retries = false;
    if (response) {
      failure = FailureOf(request, *response);
      if (Learn(*response, region, now) && attempt < kAttemptsMax) continue;
      retries = IsTransient(failure);
      // An expired token passes when the operator renews the credentials file.
      if (retries || failure.code == "ExpiredToken") failure.error.code = EAGAIN;
    } else {
      using enum HttpFailure::Kind;
      const auto& [kind, cause] = response.error();
      failure.error = ErrorOf(request, cause + RemedyFor(kind)).error();
      retries = kind != kUntrusted && kind != kPermanent;
      if (retries) failure.error.code = EAGAIN;
      if (kind == kTimeout || kind == kConnectTimeout) retries = std::exchange(may_time_out, false);
    }
    if (!retries_ || !retries || attempt == kAttemptsMax) return std::unexpected(std::move(failure));
    const auto percent = static_cast<int>(50 + RandomNumber() % 51);
    http_.Pause(timeouts_.backoff * (1 << (attempt - 1)) * percent / 100);
  }
}

std::expected<HttpResponse, HttpFailure> Client::SendOnce(const Request& request, const std::string& region,
                                                          std::int64_t unix_seconds) {
  const auto refuse = [](std::string cause) {
    return std::unexpected(HttpFailure{HttpFailure::Kind::kPermanent, std::move(cause)});
  };
  if (http_.is_cancelled()) return refuse("cancelled");
  const auto credentials = credentials_.Load();
  if (!credentials) return refuse(credentials.error());

  const Address address = AddressOf(location_, region);
  std::string path = address.path;
  if (path.empty() || !request.key.empty()) path += "/" + PercentEncode(request.key, "/");
  const std::string query = CanonicalQuery(request.query);
  Headers headers = request.headers;
  headers["host"] = address.host;
  const std::string_view method = request.method;
  if (method == "PUT" || method == "POST") headers.emplace("content-type", "application/octet-stream");
  // A bucket with Object Lock requires it, in addition to the signed SHA-256.
  if (const auto md5 = method == "PUT" ? ContentMd5(request.body) : std::nullopt) headers["content-md5"] = *md5;
  auto signed_headers =
      Sign({method, path, query, request.body, region, unix_seconds}, std::move(headers), *credentials);
  if (!signed_headers) return refuse("OpenSSL cannot compute HMAC-SHA256: check its configuration");

  return http_.Send({.method = request.method,
                     .url = address.scheme + "://" + address.host + path + (query.empty() ? "" : "?") + query,
                     .headers = *std::move(signed_headers),
                     .body = request.body,
                     .ca_file = address.scheme == "https" ? CaFile() : "",
                     .answer_bytes_max = std::max(request.object_bytes, kDocumentBytesMax),
                     .connect_timeout = timeouts_.connect,
                     .stall_timeout = timeouts_.stall * request.timeout_factor,
                     .timeout = timeouts_.request * request.timeout_factor});
}

bool Client::Learn(const HttpResponse& refusal, const std::string& region, std::int64_t unix_seconds) {
  if (refusal.status / 100 != 3 && refusal.status != 400 && refusal.status != 403) return false;
  bool has_learned = false;
  const std::int64_t server_seconds = ParseHttpDate(refusal.Header("date"));
  if (server_seconds > 0 && std::abs(server_seconds - unix_seconds) >= kSkewSecondsMin) {
    clock_offset_seconds_ = server_seconds - UnixSeconds();
    has_learned = true;
  }
  std::string named = refusal.Header("x-amz-bucket-region");
  if (named.empty()) named = ParseError(refusal.body).value_or(ErrorDocument()).region;
  if (named != region && IsRegionName(named)) {
    const std::scoped_lock lock(mutex_);
    region_ = named;
    has_learned = true;
  }
  return has_learned;
}

Failure Client::FailureOf(const Request& request, const HttpResponse& response) const {
  const ErrorDocument document = ParseError(response.body).value_or(ErrorDocument());
  std::string said =
      document.code.empty() ? "without the answer that S3 gives" : document.code + ": " + document.message;
  if (said.ends_with('.')) said.pop_back();
  std::string cause = "HTTP " + std::to_string(response.status) + " " + said.substr(0, kQuotedBytesMax);
  const std::string remedy = RemedyFor(document.code, response.status, credentials_);
  if (!remedy.empty()) cause += "; " + remedy;
  Error error = ErrorOf(request, cause).error();
  if (document.code == "NoSuchKey" && request.expect == Expect::kObject) error.kind = ErrorKind::kNotFound;
  if (response.status == 507 || document.code.ends_with("QuotaExceeded")) error.kind = ErrorKind::kNoSpace;
  return {std::move(error), response.status, document.code};
}

std::unexpected<Error> Client::ErrorOf(const Request& request, const std::string& cause) const {
  const Address address = AddressOf(location_, Region());
  const std::string& key = request.key.empty() ? location_.prefix : request.key;
  return std::unexpected(
      Error{ErrorKind::kIo, EscapeControls(request.action + (" s3://" + location_.bucket) + "/" + key + " at " +
                                               address.scheme + "://" + address.host + ": " + cause,
                                           LineFeeds::kEscaped)});
}

// The static programs also run on systems that keep their CA certificates in another place than Debian.
std::string Client::CaFile() const {
  if (!location_.ca_file.empty()) return location_.ca_file;
  for (const char* path : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                           "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (Exists(files_, path).value_or(false)) return path;
  }
  return "";
}

std::string Client::Region() const {
  const std::scoped_lock lock(mutex_);
  return region_;
}

}  // namespace metasrv::io::s3
