#include "ctl/init/client_files.h"

#include <absl/strings/str_replace.h>
#include <absl/strings/substitute.h>
#include <toml++/toml.h>

#include <algorithm>

#include "common/hex.h"
#include "common/join.h"
#include "common/result.h"
#include "ctl/init/toml_editor.h"
#include "io/secret_file.h"
#include "io/text_encoding.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kContextTemplate = R"(# How databend-metactl reaches the cluster $0.
endpoints     = []
tls_ca        = ""
user          = ""
password_file = ""
key_files     = []
)";

constexpr const char* kQueryTemplate = R"(# For the configuration of each query node, which also needs a copy of ca.crt.
# Query nodes 1.2.739 to 1.2.847 cannot use TLS: they panic with `no process-level CryptoProvider`. For those, omit the
# two rpc_tls keys, and put `api_tls_optional = true` at the top of each meta node's configuration. They still log in,
# but their password and data are not encrypted.
[meta]
endpoints                        = $0
username                         = "query"
password                         = ""
rpc_tls_meta_server_root_ca_cert = "/etc/databend/meta-ca.crt"
rpc_tls_meta_service_domain_name = "$1"
)";

// Returns the text of a TOML file that the operator may have edited, or nullopt if the file is absent.
std::expected<std::optional<std::string>, std::string> ReadToml(const ClusterFolder& folder, const char* name) {
  ASSIGN_OR_RETURN(const bool exists, folder.Has(name));
  if (!exists) return std::nullopt;
  ASSIGN_OR_RETURN(const std::string bytes, folder.Read(name));
  std::string text = io::DecodeText(bytes).value_or(bytes);
  const std::string remedy = "; correct the file, or delete it so that `init` writes it again";
  try {
    const toml::table table = toml::parse(text);
    if (table.contains("meta") && !table["meta"].is_table())
      return std::unexpected(folder.PathOf(name) + ": `meta` is no table" + remedy);
    return text;
  } catch (const toml::parse_error& error) {
    return std::unexpected(folder.PathOf(name) + ": " + std::string(error.description()) + remedy);
  }
}

// Returns the read-write logins that all members have. Each machine may keep the password in another file.
std::vector<ConfiguredLogin> CommonLogins(const std::vector<NodeConfig>& members) {
  std::vector<ConfiguredLogin> logins = LoginsIn(members.front());
  std::erase_if(logins, [&members](const ConfiguredLogin& login) {
    const auto is_same = [&login](const ConfiguredLogin& own) { return own.user == login.user && own.may_write; };
    const auto lacks_it = [&](const NodeConfig& node) { return std::ranges::none_of(LoginsIn(node), is_same); };
    return std::ranges::any_of(members, lacks_it);
  });
  return logins;
}

// Returns the text at the dotted `key` of a client file, or "" if the file or the key is absent.
std::expected<std::string, std::string> ReadUser(const ClusterFolder& folder, const char* name, const char* key) {
  ASSIGN_OR_RETURN(const auto text, ReadToml(folder, name));
  return toml::parse(text.value_or("")).at_path(key).value_or("");
}

// Returns the login of `user`. If the operator has removed it, its successor is the only login that the other client
// file does not use. Among several, any choice might be that of another role.
std::optional<ConfiguredLogin> FollowLogin(std::vector<ConfiguredLogin> logins, const std::string& user,
                                           const std::string& other_user) {
  if (const auto same = std::ranges::find(logins, user, &ConfiguredLogin::user); same != logins.end()) return *same;
  std::erase_if(logins, [&other_user](const ConfiguredLogin& login) { return login.user == other_user; });
  return logins.size() == 1 ? std::optional(logins.front()) : std::nullopt;
}

// Returns nullopt if the members have no login in common.
std::expected<std::optional<ConfiguredLogin>, std::string> OperatorsLogin(const ClusterFolder& folder,
                                                                          const std::vector<NodeConfig>& members,
                                                                          const std::string& user) {
  const std::vector<ConfiguredLogin> logins = CommonLogins(members);
  if (logins.empty()) return std::nullopt;
  if (user.empty()) return logins.front().user == "query" ? logins.back() : logins.front();
  ASSIGN_OR_RETURN(const std::string query_user, ReadUser(folder, kQueryFile, "meta.username"));
  if (auto login = FollowLogin(logins, user, query_user)) return login;
  return std::unexpected(folder.PathOf(kContextFile) + " has the user " + TomlString(user) +
                         ", which is no read-write login of all members: set `user` there to your own, among " +
                         JoinTexts(logins, ", ", [](const ConfiguredLogin& login) { return TomlString(login.user); }) +
                         ", and run this again");
}

// Only a login that query.toml has had is followed, because a first choice might give away the operator's password.
std::expected<std::optional<ConfiguredLogin>, std::string> QueryNodesLogin(const ClusterFolder& folder,
                                                                           std::vector<ConfiguredLogin> logins) {
  ASSIGN_OR_RETURN(const std::string user, ReadUser(folder, kQueryFile, "meta.username"));
  ASSIGN_OR_RETURN(const std::string operators_user, ReadUser(folder, kContextFile, "user"));
  const bool may_follow = !user.empty() && !operators_user.empty();
  const std::string wanted = user.empty() ? "query" : user;
  if (!may_follow) std::erase_if(logins, [&wanted](const ConfiguredLogin& login) { return login.user != wanted; });
  return FollowLogin(std::move(logins), wanted, operators_user);
}

bool AllHaveClientTls(const std::vector<NodeConfig>& members) {
  return std::ranges::none_of(members, [](const NodeConfig& n) { return n.settings.grpc_tls_server_cert.empty(); });
}

bool HasIssuedCertificate(const NodeConfig& node) {
  return node.settings.grpc_tls_server_cert == SecurityPath("node.crt");
}

// Returns the archive key files that the context lists, and those at the top level of the folder.
std::expected<std::vector<std::string>, std::string> KeyFiles(const ClusterFolder& folder, const toml::table& context) {
  std::vector<std::string> names;
  if (const auto name = context["key_files"].value<std::string>()) names.push_back(*name);
  if (const toml::array* const listed = context["key_files"].as_array()) {
    for (const toml::node& item : *listed) names.push_back(item.value_or(""));
  }
  for (int number = 1;; ++number) {
    const std::string name = ArchiveKeyFile(number);
    ASSIGN_OR_RETURN(const bool exists, folder.Has(name));
    if (!exists) return names;
    if (std::ranges::count(names, name) == 0) names.push_back(name);
  }
}

}  // namespace

std::string ConfiguredLogin::SharedFile() const {
  const std::string path = password_file.value_or("");
  std::string name = path.substr(path.rfind('/') + 1);
  if (path == SecurityPath(name) && name.ends_with(".secret")) return name;
  return "login-" + PercentEscape(user, "-_.", HexCase::kUpper) + ".secret";
}

std::vector<ConfiguredLogin> LoginsIn(const NodeConfig& node) {
  const config::Config& config = node.settings;
  std::vector<ConfiguredLogin> logins;
  if (config.grpc_api_user)
    logins.push_back({*config.grpc_api_user, config.grpc_api_password, config.grpc_api_password_file});
  for (const config::Credential& login : config.grpc_auth.credentials)
    logins.push_back({login.username, login.password, login.password_file, !login.read_only && !login.status_only});
  return logins;
}

std::optional<std::string> CommonAdminToken(const std::vector<NodeConfig>& members) {
  std::optional<std::vector<config::AdminTokenConfig>> common;
  for (const NodeConfig& node : members) {
    const auto& own = node.settings.admin_auth.tokens;
    if (own.empty()) continue;
    if (!common) common = own;
    std::erase_if(*common, [&own](const config::AdminTokenConfig& one) {
      return !std::ranges::contains(own, one.token, &config::AdminTokenConfig::token);
    });
  }
  return common && !common->empty() ? std::optional(common->front().token) : std::nullopt;
}

std::string ArchiveKeyFile(int number) {
  return number == 1 ? "backup.key" : "backup-" + std::to_string(number) + ".key";
}

std::expected<ContextFile, std::string> ContextFor(const ClusterFolder& folder,
                                                   const std::vector<NodeConfig>& members) {
  const config::Config& first = members.front().settings;
  ASSIGN_OR_RETURN(const auto existing, ReadToml(folder, kContextFile));
  TomlEditor file(existing.value_or(absl::Substitute(kContextTemplate, TomlString(first.raft.cluster_name))));
  const toml::table before = toml::parse(file.text());
  std::vector<std::string> needs;
  file.Set("endpoints", EndpointList(members));
  if (AllHaveClientTls(members)) {
    const std::string named = before["tls_ca"].value_or("");
    const bool is_operators_choice = !named.empty() && named != "ca.crt";
    needs.push_back(is_operators_choice ? named : HasIssuedCertificate(members.front()) ? "ca.crt" : kOwnCaFile);
    file.Set("tls_ca", TomlString(needs.back()));
  } else {
    file.Erase("tls_ca");
  }
  ASSIGN_OR_RETURN(const auto login, OperatorsLogin(folder, members, before["user"].value_or("")));
  if (login) {
    // Adoption cannot copy a password from outside /etc/databend, so the operator's own file stays in use.
    const std::string named = before["user"] == login->user ? before["password_file"].value_or("") : "";
    const bool is_copied = !login->password_file || RelativeToEtc(*login->password_file);
    needs.push_back(is_copied || named.empty() ? login->SharedFile() : named);
    file.Set("user", TomlString(login->user));
    file.Set("password_file", TomlString(needs.back()));
  } else {
    file.Erase("user");
    file.Erase("password_file");
  }
  if (CommonAdminToken(members) && !before.contains("admin_token_file"))
    file.Set("admin_token_file", TomlString(kAdminTokenFile));
  ASSIGN_OR_RETURN(const auto key_files, KeyFiles(folder, before));
  file.Set("key_files", TomlList(key_files));
  // Make the URL's file parameters relative. The top level of the folder has copies of those files, and a context
  // resolves relative paths from there.
  if (first.backup.is_on())
    file.Set("archive", TomlString(absl::StrReplaceAll(first.backup.url, {{"=" + SecurityPath(""), "="}})));
  return ContextFile{file.text(), needs};
}

CommandResult WriteQueryFile(const ClusterFolder& folder, const std::vector<NodeConfig>& members) {
  TomlEditor file(absl::Substitute(kQueryTemplate, EndpointList(members), pki::kSharedName));
  const std::vector<ConfiguredLogin> logins = CommonLogins(members);
  ASSIGN_OR_RETURN(const auto login, QueryNodesLogin(folder, logins));
  ASSIGN_OR_RETURN(const bool has_password, login ? folder.Has(login->SharedFile()) : false);
  if (has_password) {
    ASSIGN_OR_RETURN(const std::string bytes, folder.Read(login->SharedFile()));
    ASSIGN_OR_RETURN(const std::string password, io::ParseSecret(bytes));
    file.Set("meta.username", TomlString(login->user));
    file.Set("meta.password", TomlString(password));
  } else if (logins.empty()) {
    file.Erase("meta.username");
    file.Erase("meta.password");
  } else {
    file.Set("meta.username", TomlString(login ? login->user : ""));
  }
  if (!HasIssuedCertificate(members.front())) {
    file.Erase("meta.rpc_tls_meta_server_root_ca_cert");
    file.Erase("meta.rpc_tls_meta_service_domain_name");
  }
  const char* const request = "# Fill in the `username` and `password` of the query nodes' login.\n";
  return folder.Write(kQueryFile, (has_password || logins.empty() ? "" : request) + file.text());
}

CommandResult UpdateEndpoints(const ClusterFolder& folder, const std::vector<NodeConfig>& members) {
  const auto update = [&](const char* name, const std::string& text, const char* key) {
    TomlEditor file(text);
    file.Set(key, EndpointList(members));
    return folder.Write(name, file.text());
  };
  ASSIGN_OR_RETURN(const auto query, ReadToml(folder, kQueryFile));
  RETURN_IF_ERROR(query ? update(kQueryFile, *query, "meta.endpoints") : WriteQueryFile(folder, members));
  ASSIGN_OR_RETURN(const auto context, ReadToml(folder, kContextFile));
  if (context) return update(kContextFile, *context, "endpoints");
  ASSIGN_OR_RETURN(const ContextFile made, ContextFor(folder, members));
  return folder.Write(kContextFile, made.text);
}

}  // namespace metasrv::ctl
