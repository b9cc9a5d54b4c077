#include "client/admin_client.h"

#include <chrono>
#include <utility>

#include "client/tls.h"
#include "common/hex.h"
#include "common/parse.h"
#include "common/result.h"

namespace metasrv::client {
namespace {

using HttpFault = io::HttpFailure::Kind;

constexpr std::size_t kAnswerBytesMax = std::size_t{64} << 20U;

// Describes a failed request: libcurl's cause, and a likely remedy.
std::string ReasonOf(const io::HttpFailure& failure, bool has_tls, const Access& access) {
  const std::string& text = failure.cause;
  if (failure.kind == HttpFault::kConnect && !has_tls)
    return text + " (does databend-meta run there, and is this its `admin_api_address`?)";
  if (failure.kind != HttpFault::kTlsHandshake && failure.kind != HttpFault::kTransfer) return text;
  if (!has_tls) return text + " (is it the port for clients, or one with TLS, whose address begins with https://?)";
  // libcurl has one code for all failed handshakes.
  if (text.contains("wrong version number")) return text + " (is it a port without TLS?)";
  if (!access.tls_cert.empty()) return text + " (does the port refuse the certificate in METACTL_TLS_CERT?)";
  return text + " (does the port ask for a certificate? METACTL_TLS_CERT and METACTL_TLS_KEY name one)";
}

// Returns whether a response asks for credentials of this HTTP authentication scheme, whose name is in lower case.
bool Challenges(const io::HttpResponse& response, std::string_view scheme) {
  return response.status == 401 && Lowercase(response.Header("www-authenticate")).contains(scheme);
}

std::expected<std::string, std::string> BodyOf(io::HttpResponse response) {
  if (response.status / 100 == 2) return std::move(response.body);
  return std::unexpected(StatusText(response));
}

std::string TokenHint(const io::HttpResponse& response) {
  if (response.status != 401) return "";
  if (!Access::OfAdminPort().admin_token.empty())
    return "; the admin API does not accept the token of --admin-token-file";
  const bool needs_only_login = Challenges(response, "basic") && !Challenges(response, "bearer");
  return needs_only_login ? "" : "; the admin API requires a token: pass it with --admin-token-file";
}

}  // namespace

std::expected<io::HttpResponse, std::string> AdminClient::Send(const char* method, const std::string& address,
                                                               const std::string& path, Duration connect_timeout,
                                                               Duration answer_timeout) {
  const std::string_view named_scheme = address.starts_with("https://")  ? "https://"
                                        : address.starts_with("http://") ? "http://"
                                                                         : "";
  const bool has_tls = access_.admin_needs_tls || named_scheme == "https://";
  const std::string scheme = has_tls ? "https://" : "http://";
  const std::string authority = address.substr(named_scheme.size());
  const auto target = ParseAddress(authority);
  // libcurl would read these characters as other parts of a URL, and dial another host.
  if (!target || target->host.empty() || authority.find_first_of("/?#@") != std::string::npos) {
    return std::unexpected("invalid address: " + address);
  }
  std::string tls_problem;
  io::HttpRequest request{
      .method = method,
      .url = scheme + ToString(*target) + path,
      .configure_tls = [&](ssl_ctx_st* context) { return ConfigureTls(context, access_, target->host, &tls_problem); },
      .bypasses_proxy = true,
      .answer_bytes_max = kAnswerBytesMax,
      .connect_timeout = std::chrono::milliseconds(connect_timeout.millis()),
      .stall_timeout = std::chrono::milliseconds(answer_timeout.millis()),
      .timeout = std::chrono::milliseconds(answer_timeout.millis())};
  if (!access_.admin_token.empty()) request.headers["authorization"] = "Bearer " + access_.admin_token;
  auto response = http_.Send(request);
  // The password is sent only after the port has asked for it. A user who has configured a CA expects TLS, so that
  // retry uses TLS unless the address explicitly begins with "http://".
  if (response && Challenges(*response, "basic") && !access_.password.empty()) {
    const bool switches_to_tls = !access_.tls_ca.empty() && !has_tls && named_scheme.empty();
    if (switches_to_tls) request.url = "https://" + ToString(*target) + path;
    request.headers["authorization"] = access_.BasicAuthorization();
    response = http_.Send(request);
    if (switches_to_tls && !response) {
      return std::unexpected(address + " asks for the password, and TLS to it fails: " +
                             (tls_problem.empty() ? ReasonOf(response.error(), true, access_) : tls_problem) +
                             ". To send the password in plain text, write http://" + address);
    }
  }
  if (!response) {
    // Upstream's scripts look for these words after --admin-tls-ca-cert.
    if (access_.admin_needs_tls && response.error().kind == HttpFault::kUntrusted)
      tls_problem.insert(0, "invalid peer certificate: ");
    return std::unexpected("error sending request for url (" + scheme + authority + path +
                           "): " + (tls_problem.empty() ? ReasonOf(response.error(), has_tls, access_) : tls_problem));
  }
  return *std::move(response);
}

std::expected<io::HttpResponse, std::string> AdminClient::Fetch(const std::string& address, const std::string& path,
                                                                Duration connect_timeout, Duration answer_timeout) {
  return Send("GET", address, path, connect_timeout, answer_timeout);
}

std::expected<std::string, std::string> AdminClient::Get(const std::string& address, const std::string& path,
                                                         Duration connect_timeout) {
  return Fetch(address, path, connect_timeout).and_then(BodyOf);
}

std::expected<std::string, std::string> AdminClient::Post(const std::string& address, const std::string& path) {
  return Submit(address, path).and_then(BodyOf);
}

std::expected<io::HttpResponse, std::string> AdminClient::Submit(const std::string& address, const std::string& path) {
  auto response = Send("POST", address, path, kConnectTimeout, kAdminAnswerTimeout);
  return response && response->status == 405 ? Fetch(address, path) : response;
}

std::string StatusText(const io::HttpResponse& response) {
  return "status code: " + std::to_string(response.status) + " " + response.reason + ", msg: " + response.body +
         TokenHint(response);
}

std::string SetFeaturePath(std::string_view feature, bool enable) {
  return "/v1/features/set?feature=" + PercentEscape(feature, "-_.", HexCase::kUpper) +
         (enable ? "&enable=true" : "&enable=false");
}

}  // namespace metasrv::client
