#include "ctl/init/securing.h"

#include <algorithm>

#include "ctl/init/toml_editor.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kLogins = "grpc_auth.credentials";

std::string QuotedSecurityPath(const std::string& name) { return TomlString(SecurityPath(name)); }

bool HasClientTls(const config::Config& config) {
  return !config.grpc_tls_server_cert.empty() && !config.grpc_tls_server_key.empty();
}

bool HasAdminTls(const config::Config& config) {
  return !config.admin_tls_server_cert.empty() && !config.admin_tls_server_key.empty();
}

// The admin port shares the client port's certificate, so that a context needs only one CA.
void AddAdminTls(const config::Config& config, TomlEditor& file) {
  const bool has_own = HasClientTls(config);
  file.Set("admin_tls_server_cert", TomlString(has_own ? config.grpc_tls_server_cert : SecurityPath("node.crt")));
  file.Set("admin_tls_server_key", TomlString(has_own ? config.grpc_tls_server_key : SecurityPath("node.key")));
}

// `api_tls_optional` applies to both the client and the admin port. So if the client port already requires TLS, the
// admin port gets TLS only in round 3.
void AcceptClientTls(const config::Config& config, TomlEditor& file) {
  if (HasClientTls(config)) return;
  const bool has_own = HasAdminTls(config);
  file.Set("grpc_tls_server_cert", TomlString(has_own ? config.admin_tls_server_cert : SecurityPath("node.crt")));
  file.Set("grpc_tls_server_key", TomlString(has_own ? config.admin_tls_server_key : SecurityPath("node.key")));
  if (!has_own) AddAdminTls(config, file);
  if (config.admin_tls_client_ca.empty()) file.Set("api_tls_optional", "true");
}

void AcceptPeerCredentials(const config::RaftConfig& raft, TomlEditor& file) {
  if (raft.raft_tls_cert.empty() && !raft.raft_tls_port) {
    file.Set("raft_config.raft_tls_cert", QuotedSecurityPath("node.crt"));
    file.Set("raft_config.raft_tls_key", QuotedSecurityPath("node.key"));
    file.Set("raft_config.raft_tls_ca", QuotedSecurityPath("ca.crt"));
    file.Set("raft_config.raft_tls_optional", "true");
  }
  file.Erase("raft_config.allow_open_raft_port");
  const bool sends_secret = raft.raft_secret || raft.raft_secret_file;
  if (!sends_secret && !raft.raft_secret_strict) file.Set("raft_config.raft_secret_strict", "false");
  if (raft.raft_accepted_secrets_file) return;
  if (!raft.raft_secret) {
    file.Set("raft_config.raft_accepted_secrets_file",
             TomlString(raft.raft_secret_file.value_or(SecurityPath("raft.secret"))));
  } else if (raft.raft_accepted_secrets.empty()) {
    file.Set("raft_config.raft_accepted_secrets", TomlList({*raft.raft_secret}));
  }
}

TomlEditor::Fields LoginFields(const std::string& user, const std::string& password_file) {
  return {{"username", TomlString(user)}, {"password_file", QuotedSecurityPath(password_file)}};
}

// Clients of an unsecured cluster log in as `root` with any password. This login admits them until round 3.
bool IsTransitionalLogin(const config::Credential& login) {
  return login.username == "root" && login.password_file == SecurityPath("query.secret");
}

// A cluster with logins of its own gets neither `admin` nor `query`, because the operator may have removed those.
void AcceptLogins(const config::Config& config, TomlEditor& file) {
  const auto& logins = config.grpc_auth.credentials;
  if (logins.empty()) file.Set("grpc_auth.strict", config.grpc_api_user ? "true" : "false");
  if (logins.empty() && !config.grpc_api_user) {
    file.AppendTable(kLogins, LoginFields("admin", "admin.secret"));
    file.AppendTable(kLogins, LoginFields("query", "query.secret"));
    file.AppendTable(kLogins, LoginFields("root", "query.secret"));
  }
  const auto is_monitor = [](const config::Credential& login) {
    return login.status_only || login.username == "monitor";
  };
  if (std::ranges::any_of(logins, is_monitor) || config.grpc_api_user == "monitor") return;
  TomlEditor::Fields monitor = LoginFields("monitor", "monitor.secret");
  monitor.push_back({"status_only", "true"});
  file.AppendTable(kLogins, monitor);
}

NodeConfig ApplyAcceptRound(const NodeConfig& node, const std::vector<NodeConfig>& members,
                            const std::string& backup_url) {
  const config::Config& config = node.settings;
  TomlEditor file(node.text);
  AcceptClientTls(config, file);
  AcceptPeerCredentials(config.raft, file);
  AcceptLogins(config, file);
  // A `single` node that loses its volume could serve an empty store. With `join` it asks the other members first.
  if (config.raft.single && members.size() > 1) {
    file.Erase("raft_config.single");
    file.Set("raft_config.join", JoinList(members));
    file.Set("raft_config.bootstrap_if_empty", "true");
  }
  if (!backup_url.empty() && !config.backup.is_on()) {
    file.Set("backup.url", TomlString(backup_url));
    file.Set("backup.key_file", QuotedSecurityPath("backup.key"));
  }
  return node.WithEditedText(file.text());
}

NodeConfig ApplyPeerRound(const NodeConfig& node) {
  const config::RaftConfig& raft = node.settings.raft;
  TomlEditor file(node.text);
  file.Erase("raft_config.raft_tls_optional");
  if (!raft.raft_secret && !raft.raft_secret_file && raft.raft_accepted_secrets_file == SecurityPath("raft.secret"))
    file.Set("raft_config.raft_secret_file", QuotedSecurityPath("raft.secret"));
  return node.WithEditedText(file.text());
}

NodeConfig ApplyEnforceRound(const NodeConfig& node) {
  const config::Config& config = node.settings;
  TomlEditor file(node.text);
  if (!HasAdminTls(config)) AddAdminTls(config, file);
  file.Erase("api_tls_optional");
  if (!config.admin_api_login) file.Set("admin_api_login", TomlString("all"));
  if (config.raft.raft_secret || config.raft.raft_secret_file) file.Set("raft_config.raft_secret_strict", "true");
  const auto& logins = config.grpc_auth.credentials;
  if (logins.empty() || config.grpc_auth.strict) return node.WithEditedText(file.text());
  file.Set("grpc_auth.strict", "true");
  if (const auto login = std::ranges::find_if(logins, IsTransitionalLogin); login != logins.end())
    file.EraseTable(kLogins, static_cast<std::size_t>(login - logins.begin()));
  return node.WithEditedText(file.text());
}

}  // namespace

SecuringStages PlanSecuring(const std::vector<NodeConfig>& members, const std::string& backup_url) {
  SecuringStages stages = {members};
  for (const NodeConfig& member : members) {
    stages[1].push_back(ApplyAcceptRound(member, members, backup_url));
    stages[2].push_back(ApplyPeerRound(stages[1].back()));
    stages[3].push_back(ApplyEnforceRound(stages[2].back()));
  }
  return stages;
}

}  // namespace metasrv::ctl
