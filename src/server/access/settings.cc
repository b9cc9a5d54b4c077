#include "server/access/settings.h"

#include <set>
#include <utility>

#include "common/join.h"
#include "server/access/exposure.h"

namespace metasrv::server::access {
namespace {

const char* TlsName(const Reach& reach) {
  if (reach.tls == Tls::kOff) return "off";
  if (reach.tls == Tls::kOptional) return "optional";
  return reach.needs_certificate ? "mutual" : "required";
}

}  // namespace

Settings SettingsOf(const Setup& setup, const std::array<Reach, 3>& reach, const std::vector<Login>& logins,
                    const std::vector<AdminToken>& tokens) {
  constexpr std::array kAdminLoginNames{"none", "orders", "all"};
  constexpr std::array kTokenCheckNames{"not configured", "permissive", "strict"};
  constexpr std::array kRoleNames{"none", "status-only", "read-only", "read-write"};
  Settings settings;
  settings.options["`admin_api_login`"] = kAdminLoginNames.at(std::to_underlying(setup.admin_login));
  settings.options["`raft_secret_strict`"] = setup.demands_secret ? "true" : "false";
  if (setup.has_logins) settings.options["`grpc_auth.strict`"] = setup.checks_passwords ? "true" : "false";
  settings.options["`admin_auth`"] = kTokenCheckNames.at(std::to_underlying(setup.token_check));
  std::set<std::string> token_names;
  for (const AdminToken& token : tokens) token_names.insert(token.name);
  if (!tokens.empty()) settings.options["the list of admin tokens"] = "[" + JoinTexts(token_names, ", ") + "]";
  for (const Port port : kPorts) {
    settings.options[std::string("TLS on the ") + ToString(port) + " port"] =
        TlsName(reach.at(std::to_underlying(port)));
  }
  for (const Login& login : logins) settings.roles[login.user] = kRoleNames.at(std::to_underlying(login.role()));
  return settings;
}

}  // namespace metasrv::server::access
