// The credentials of a container (ECS, EKS Pod Identity) and of an EC2 instance.
#include <algorithm>
#include <array>
#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "io/real/s3/credentials/issuers.h"
#include "io/real/s3/text.h"

namespace metasrv::io::s3 {
namespace {

constexpr const char* kRelativeUri = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
constexpr const char* kFullUri = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
// The timeout is short because, outside EC2, the instance metadata address never responds.
constexpr std::chrono::seconds kInstanceTimeout(1);

// The request carries a token, so plain HTTP may go only to this machine or to the container agent.
bool IsSafeForToken(std::string_view url) {
  constexpr std::string_view kPlain = "http://";
  constexpr std::array<std::string_view, 5> kHosts = {"localhost", "[::1]", "169.254.170.2", "169.254.170.23",
                                                      "[fd00:ec2::23]"};
  if (!url.starts_with(kPlain)) return url.starts_with("https://");
  const std::string_view authority = SplitAt(url.substr(kPlain.size()), '/').first;
  if (authority.contains('@')) return false;
  const std::string_view host =
      authority.starts_with('[') ? authority.substr(0, authority.find(']') + 1) : SplitAt(authority, ':').first;
  const bool is_loopback = host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos;
  return is_loopback || std::ranges::find(kHosts, host) != kHosts.end();
}

bool IsTrue(const IssuerContext& context, const char* variable) {
  return Lowercase(context.Variable(variable)) == "true";
}

std::string InstanceEndpoint(const IssuerContext& context) {
  std::string endpoint = context.Variable("AWS_EC2_METADATA_SERVICE_ENDPOINT");
  while (endpoint.ends_with('/')) endpoint.pop_back();
  if (!endpoint.empty()) return endpoint;
  const bool is_ipv6 = Lowercase(context.Variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE")) == "ipv6";
  return is_ipv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254";
}

}  // namespace

bool HasContainerEndpoint(const IssuerContext& context) {
  return !context.Variable(kRelativeUri).empty() || !context.Variable(kFullUri).empty();
}

Result<Credentials> FetchContainerCredentials(const IssuerContext& context) {
  const std::string relative = context.Variable(kRelativeUri);
  const std::string url = relative.empty() ? context.Variable(kFullUri) : "http://169.254.170.2" + relative;
  if (!IsSafeForToken(url)) {
    return NoCredentials(std::string(relative.empty() ? kFullUri : kRelativeUri) +
                         " must lead to https://, to loopback or to the container agent");
  }
  std::string token = context.Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = context.Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
    ASSIGN_OR_RETURN(token, ReadToken(context, file));
  }
  if (token.find_first_of("\r\n") != std::string::npos) return NoCredentials("the container's token must be one line");
  const std::string issuer = "the container's credentials endpoint";
  HttpRequest request{.method = "GET",
                      .url = url,
                      .ca_file = CaFileOrSystem(context.files, context.Variable("AWS_CA_BUNDLE")),
                      .bypasses_proxy = true};
  if (!token.empty()) request.headers["authorization"] = token;
  ASSIGN_OR_RETURN(const std::string answer, SendToIssuer(context, issuer, std::move(request)));
  return ParseJsonCredentials(answer, issuer);
}

Result<Credentials> FetchInstanceCredentials(const IssuerContext& context) {
  if (IsTrue(context, "AWS_EC2_METADATA_DISABLED")) return NoCredentials("AWS_EC2_METADATA_DISABLED is set");
  const std::string endpoint = InstanceEndpoint(context);
  const std::string issuer = "the instance metadata at " + endpoint;
  const auto ask = [&](const char* method, const std::string& path, Headers headers) {
    return SendToIssuer(context, issuer,
                        {.method = method,
                         .url = endpoint + path,
                         .headers = std::move(headers),
                         .bypasses_proxy = true,
                         .timeout = kInstanceTimeout});
  };
  // IMDSv1 needs no token, so a failure here is not fatal. In a container the IMDSv2 token may never arrive, because
  // the response has a hop limit.
  const auto token = ask("PUT", "/latest/api/token", {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}});
  if (!token && IsTrue(context, "AWS_EC2_METADATA_V1_DISABLED")) return std::unexpected(token.error());
  Headers headers;
  if (token) headers["x-aws-ec2-metadata-token"] = TrimSpace(SplitAt(*token, '\n').first);
  const std::string roles = "/latest/meta-data/iam/security-credentials/";
  auto names = ask("GET", roles, headers);
  if (!names && !token && names.error().http_status == 401) {
    names.error().detail += ". It requires an IMDSv2 token, and that request failed (" + token.error().detail +
                            "). For a container, raise the instance's metadata hop limit to 2";
  }
  RETURN_IF_ERROR(names);
  const std::string role = PercentEncode(TrimSpace(SplitAt(*names, '\n').first), "+=,@");
  ASSIGN_OR_RETURN(const std::string answer, ask("GET", roles + role, headers));
  return ParseJsonCredentials(answer, issuer);
}

}  // namespace metasrv::io::s3
