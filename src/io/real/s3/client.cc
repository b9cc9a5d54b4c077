#include "io/real/s3/client.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <initializer_list>
#include <random>
#include <utility>

#include "common/escape.h"
#include "common/parse.h"
#include "io/real/s3/text.h"
#include "io/real/s3/xml.h"

namespace metasrv::io::s3 {
namespace {

// How often one attempt is resent with a corrected region or clock.
constexpr int kCorrectionsMax = 3;
constexpr int kTimeoutMultiplierMax = 16;
constexpr Duration kTimeoutResetAfter = Duration::Seconds(600);
constexpr std::size_t kDocumentBytesMax = std::size_t{8} << 20U;
// The longest part of a server's message that an error quotes.
constexpr std::size_t kQuotedBytesMax = 300;
// S3 tolerates 15 minutes. A refusal with less skew than this has another cause.
constexpr std::int64_t kSkewSecondsMin = 240;

bool IsOneOf(std::string_view code, std::initializer_list<std::string_view> codes) {
  return std::ranges::find(codes, code) != codes.end();
}

std::int64_t UnixSeconds() { return static_cast<std::int64_t>(SystemTime().value() / 1000); }

Instant SteadyNow() {
  const auto time = std::chrono::steady_clock::now().time_since_epoch();
  return Instant() + Duration::Micros(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}

bool IsSuccess(const Request& request, const HttpResponse& response) {
  if (response.status / 100 != 2) return false;
  switch (request.expect) {
    case ExpectedResponse::kNothing: return TrimSpace(response.body).empty();
    case ExpectedResponse::kETag: return !response.Header("etag").empty() && TrimSpace(response.body).empty();
    case ExpectedResponse::kObject: return true;
    case ExpectedResponse::kDocument: return IsDocument(response.body, request.root);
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

bool IsCredentialsError(std::string_view code) {
  return IsOneOf(code, {"InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "InvalidTokenId"});
}

bool IsExpiry(std::string_view code) { return IsOneOf(code, {"ExpiredToken", "TokenRefreshRequired"}); }

// `source` says where the credentials came from.
std::string RemedyFor(const Request& request, const ErrorDocument& said, long status, const std::string& source) {
  const std::string& code = said.code;
  if (code == "NoSuchBucket") return "create the bucket, or correct its name";
  if (IsOneOf(code, {"SecondLevelDomainForbidden", "PathStyleDomainForbidden"}) ||
      Lowercase(said.message).contains("virtual")) {
    return "add addressing=virtual to the URL";
  }
  if (IsCredentialsError(code)) return "check the credentials in " + source;
  if (IsExpiry(code)) return "renew the token in " + source;
  if (code == "AccessDenied") {
    const bool creates = IsOneOf(request.action, {"PutObject", "CreateMultipartUpload"});
    return "allow this action for the access key in " + source +
           (creates ? ". If a policy demands server-side encryption, add sse=AES256 or sse=aws:kms to the URL" : "");
  }
  if (code == "RequestTimeTooSkewed") return "set the clock of this machine";
  if (code == "AuthorizationHeaderMalformed" || status / 100 == 3)
    return "give the bucket's region and endpoint in the URL";
  if (code.empty() && status == 413)
    return "the upload is too large for a proxy in front of the store: raise its limit on the size of a request's body";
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
      credentials_({files, http_, location_, environment}),
      retrier_({SteadyNow,
                [this](Duration pause) {
                  const auto jitter = static_cast<std::int64_t>(50 + RandomNumber() % 51);
                  http_.Pause(std::chrono::milliseconds(pause.millis() * jitter * timeouts_.pause_percent / 10'000));
                }}),
      region_(location_.region) {}

Answer Client::Send(const Request& request) {
  if (!retries_) return Attempt(request);
  Answer answer;
  retrier_.Run([&] {
    answer = Attempt(request);
    return answer ? nullptr : &answer.error().error;
  });
  return answer;
}

Answer Client::Attempt(const Request& request) {
  if (http_.is_cancelled()) return std::unexpected(Failure{ErrorOf(request, "cancelled").error()});
  const auto found = credentials_.Load();
  if (!found) {
    Failure failure{ErrorOf(request, found.error().detail).error()};
    if (found.error().code == EAGAIN) failure.error.code = EAGAIN;
    return std::unexpected(std::move(failure));
  }
  for (int corrections = 0;; ++corrections) {
    const std::string region = Region();
    const std::int64_t now = UnixSeconds() + clock_offset_seconds_;
    auto response = SendOnce(request, found->keys, region, now);
    if (!response) return std::unexpected(FailureOf(request, response.error()));
    if (IsSuccess(request, *response)) return *std::move(response);
    if (!CorrectRegionOrClock(*response, region, now) || corrections == kCorrectionsMax)
      return std::unexpected(FailureOf(request, *response, found->source));
  }
}

Headers Client::EncryptionHeaders() const {
  Headers headers;
  if (!location_.sse.empty()) headers["x-amz-server-side-encryption"] = location_.sse;
  if (!location_.sse_kms_key_id.empty())
    headers["x-amz-server-side-encryption-aws-kms-key-id"] = location_.sse_kms_key_id;
  return headers;
}

std::expected<HttpResponse, HttpFailure> Client::SendOnce(const Request& request, const Credentials& keys,
                                                          const std::string& region, std::int64_t unix_seconds) {
  const Address address = AddressOf(location_, region);
  std::string path = address.path;
  if (path.empty() || !request.key.empty()) path += "/" + PercentEncode(request.key, "/");
  const std::string query = CanonicalQuery(request.query);
  Headers headers = request.headers;
  headers["host"] = address.host;
  const std::string_view method = request.method;
  if (method == "PUT" || method == "POST") headers.emplace("content-type", "application/octet-stream");
  // A bucket with Object Lock requires Content-MD5 in addition to the signed SHA-256.
  if (const auto md5 = method == "PUT" ? ContentMd5(request.body) : std::nullopt) headers["content-md5"] = *md5;
  auto signed_headers = Sign({method, path, query, request.body, region, unix_seconds}, std::move(headers), keys);
  if (!signed_headers) return std::unexpected(HttpFailure{HttpFailure::Kind::kPermanent, kCannotSign});

  const int multiplier = TimeoutMultiplier();
  return http_.Send({.method = request.method,
                     .url = address.scheme + "://" + address.host + path + (query.empty() ? "" : "?") + query,
                     .headers = *std::move(signed_headers),
                     .body = request.body,
                     .ca_file = address.scheme == "https" ? CaFileOrSystem(files_, location_.ca_file) : "",
                     .answer_bytes_max = std::max(request.object_bytes, kDocumentBytesMax),
                     .connect_timeout = timeouts_.connect * multiplier,
                     .stall_timeout = timeouts_.stall * std::max(multiplier, request.timeout_factor),
                     .timeout = timeouts_.request * std::max(multiplier, request.timeout_factor)});
}

bool Client::CorrectRegionOrClock(const HttpResponse& refusal, const std::string& region, std::int64_t unix_seconds) {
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
    const MutexLock lock(mutex_);
    region_ = named;
    has_learned = true;
  }
  return has_learned;
}

Failure Client::FailureOf(const Request& request, const HttpResponse& response, const std::string& source) {
  const ErrorDocument document = ParseError(response.body).value_or(ErrorDocument());
  std::string said =
      document.code.empty() ? "without the answer that S3 gives" : document.code + ": " + document.message;
  if (said.ends_with('.')) said.pop_back();
  std::string cause = "HTTP " + std::to_string(response.status) + " " + said.substr(0, kQuotedBytesMax);
  const std::string remedy = RemedyFor(request, document, response.status, source);
  if (!remedy.empty()) cause += "; " + remedy;
  Error error = ErrorOf(request, cause).error();
  if (document.code == "NoSuchKey" && request.expect == ExpectedResponse::kObject) error.kind = ErrorKind::kNotFound;
  if (response.status == 507 || document.code.ends_with("QuotaExceeded")) error.kind = ErrorKind::kNoSpace;
  Failure failure{std::move(error), response.status, document.code};
  if (IsCredentialsError(document.code) || IsExpiry(document.code)) credentials_.OnRefused();
  if (IsTransient(failure) || IsExpiry(document.code)) failure.error.code = EAGAIN;
  return failure;
}

Failure Client::FailureOf(const Request& request, const HttpFailure& failure) {
  Error error = ErrorOf(request, failure.cause + RemedyFor(failure.kind)).error();
  if (failure.is_retryable()) error.code = EAGAIN;
  if (failure.kind == HttpFailure::Kind::kTimeout || failure.kind == HttpFailure::Kind::kConnectTimeout) {
    const int multiplier = std::min(2 * TimeoutMultiplier(), kTimeoutMultiplierMax);
    const MutexLock lock(mutex_);
    timeout_multiplier_ = multiplier;
    timed_out_at_ = SteadyNow();
  }
  return {std::move(error)};
}

std::unexpected<Error> Client::ErrorOf(const Request& request, const std::string& cause) const {
  const Address address = AddressOf(location_, Region());
  const std::string& key = request.key.empty() ? location_.prefix : request.key;
  return std::unexpected(
      Error{ErrorKind::kIo, EscapeControls(request.action + (" s3://" + location_.bucket) + "/" + key + " at " +
                                               address.scheme + "://" + address.host + ": " + cause,
                                           LineFeeds::kEscaped)});
}

int Client::TimeoutMultiplier() const {
  const MutexLock lock(mutex_);
  return SteadyNow() < timed_out_at_ + kTimeoutResetAfter ? timeout_multiplier_ : 1;
}

std::string Client::Region() const {
  const MutexLock lock(mutex_);
  return region_;
}

}  // namespace metasrv::io::s3
