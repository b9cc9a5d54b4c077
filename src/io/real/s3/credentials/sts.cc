// Assumes IAM roles through the Security Token Service (STS).
#include <utility>

#include "common/result.h"
#include "io/real/s3/credentials/issuers.h"
#include "io/real/s3/signature.h"
#include "io/real/s3/xml.h"

namespace metasrv::io::s3 {
namespace {

// `source` signs the request. It is null if the request carries a web identity token instead.
Result<Credentials> CallSts(const IssuerContext& context, const Role& role, Query form, const Credentials* source) {
  const auto address = StsAddressOf(context.location, context.environment);
  if (!address) return NoCredentials(address.error());
  form.insert({{"Version", "2011-06-15"},
               {"RoleArn", role.arn},
               {"RoleSessionName", role.session_name.empty() ? "databend-meta" : role.session_name}});
  const std::string body = CanonicalQuery(form);
  std::optional<Headers> headers = {{{"host", address->host}, {"content-type", "application/x-www-form-urlencoded"}}};
  if (source != nullptr) {
    const auto now = static_cast<std::int64_t>(SystemTime().value() / 1000);
    headers = Sign({"POST", "/", "", body, context.location.region, now, "sts"}, *std::move(headers), *source);
    if (!headers) return NoCredentials(kCannotSign);
  }
  // `ca_file` is the CA of a private store, which cannot verify Amazon's STS.
  const bool is_amazon = address->host.contains(".amazonaws.");
  const std::string ca_file = is_amazon ? context.Variable("AWS_CA_BUNDLE") : context.location.ca_file;
  const std::string url = address->scheme + "://" + address->host + "/";
  const std::string issuer = form.at("Action") + " " + role.arn + " at " + url;
  ASSIGN_OR_RETURN(const std::string answer, SendToIssuer(context, issuer,
                                                          {.method = "POST",
                                                           .url = url,
                                                           .headers = *std::move(headers),
                                                           .body = body,
                                                           .ca_file = CaFileOrSystem(context.files, ca_file)}));
  const auto credentials = ParseRoleCredentials(answer, form.at("Action"));
  if (!credentials) return NoCredentials(issuer + ": the answer has no credentials; check AWS_ENDPOINT_URL_STS");
  return *credentials;
}

}  // namespace

Result<Credentials> AssumeRole(const IssuerContext& context, const Role& role, const Credentials& source) {
  Query form = {{"Action", "AssumeRole"}};
  if (!role.external_id.empty()) form["ExternalId"] = role.external_id;
  return CallSts(context, role, std::move(form), &source);
}

Result<Credentials> AssumeRoleWithToken(const IssuerContext& context, const Role& role, const std::string& token_file) {
  ASSIGN_OR_RETURN(const std::string token, ReadToken(context, token_file));
  return CallSts(context, role, {{"Action", "AssumeRoleWithWebIdentity"}, {"WebIdentityToken", token}}, nullptr);
}

}  // namespace metasrv::io::s3
