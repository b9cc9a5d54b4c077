#include "io/real/s3/credentials/issuers.h"

#include <cerrno>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/parse.h"
#include "io/real/s3/text.h"
#include "io/real/s3/xml.h"
#include "io/secret_file.h"

namespace metasrv::io::s3 {
namespace {

constexpr std::size_t kAnswerBytesMax = std::size_t{1} << 20U;
constexpr std::size_t kQuotedAnswerBytesMax = 300;
constexpr std::chrono::seconds kIssuerTimeout(20);
// How long credentials without an expiry are cached, so that a credential_process does not run for each request.
constexpr std::uint64_t kDefaultLifetimeMillis = 3'600'000;

}  // namespace

std::string IssuerContext::Variable(const char* name) const { return std::string(TrimSpace(environment(name))); }

std::unexpected<Error> NoCredentials(std::string cause, bool is_retryable) {
  return std::unexpected(Error{ErrorKind::kIo, std::move(cause), is_retryable ? EAGAIN : 0});
}

std::expected<std::string, IssuerError> SendToIssuer(const IssuerContext& context, const std::string& issuer,
                                                     HttpRequest request) {
  request.answer_bytes_max = kAnswerBytesMax;
  if (request.timeout.count() == 0) request.timeout = kIssuerTimeout;
  request.connect_timeout = request.stall_timeout = request.timeout;
  auto response = context.http.Send(request);
  const auto failed = [&](const std::string& cause, bool is_retryable) {
    const long http_status = response ? response->status : 0;
    return std::unexpected(IssuerError{NoCredentials(issuer + ": " + cause, is_retryable).error(), http_status});
  };
  if (!response) return failed(response.error().cause, response.error().is_retryable());
  if (response->status == 200) return std::move(response->body);
  const auto said = ParseError(response->body);
  // STS returns these transient errors with the status 400.
  const bool is_transient = said && (said->code.starts_with("Throttling") || said->code == "IDPCommunicationError");
  return failed("HTTP " + std::to_string(response->status) +
                    (said ? " " + (said->code + ": " + said->message).substr(0, kQuotedAnswerBytesMax) : ""),
                response->status >= 500 || response->status == 429 || is_transient);
}

Result<std::string> ReadToken(const IssuerContext& context, const std::string& path) {
  const auto token = ReadSecretFile(context.files, path);
  if (!token) return NoCredentials("cannot read the token for the credentials: " + token.error().detail);
  return std::string(TrimSpace(*token));
}

Result<Credentials> ParseJsonCredentials(const std::string& text, const std::string& issuer) {
  const auto json = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  const auto field = [&json](const char* name) {
    return json.contains(name) && json[name].is_string() ? json[name].get<std::string>() : "";
  };
  const std::string expiry = field("Expiration");
  Credentials keys{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken") + field("Token"),
                   expiry.empty() ? WallMillis(SystemTime().value() + kDefaultLifetimeMillis) : ParseTime(expiry)};
  if (!keys.access_key.empty() && !keys.secret_key.empty() && keys.expires_at) return keys;
  return NoCredentials(issuer + " must give JSON with AccessKeyId and SecretAccessKey, and any Expiration in RFC 3339");
}

WallMillis SystemTime() {
  const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
  return WallMillis(static_cast<std::uint64_t>(now.count()));
}

}  // namespace metasrv::io::s3
