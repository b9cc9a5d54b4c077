#include "ctl/init/new_node.h"

#include <absl/strings/ascii.h>
#include <absl/strings/substitute.h>

#include <algorithm>
#include <utility>

#include "common/parse.h"
#include "config/rules.h"
#include "ctl/init/pki.h"
#include "ctl/init/toml_editor.h"

namespace metasrv::ctl {
namespace {

constexpr std::uint16_t kRaftPort = 28004;

constexpr const char* kNodeConfig = R"(# A node of the cluster $1.
admin_api_address       = "$3:28002"
admin_tls_server_cert   = "/etc/databend/security/node.crt"
admin_tls_server_key    = "/etc/databend/security/node.key"
admin_api_login         = "all"
grpc_api_address        = "$3:9191"
grpc_api_advertise_host = "$2"
grpc_tls_server_cert    = "/etc/databend/security/node.crt"
grpc_tls_server_key     = "/etc/databend/security/node.key"

[log.file]
level  = "INFO"
format = "text"
dir    = "/var/log/databend"

[raft_config]
id                         = $0
cluster_name               = "$1"
raft_dir                   = "/var/lib/databend/raft/$1"
raft_listen_host           = "$3"
raft_advertise_host        = "$2"
raft_api_port              = 28004
$4
raft_tls_cert              = "/etc/databend/security/node.crt"
raft_tls_key               = "/etc/databend/security/node.key"
raft_tls_ca                = "/etc/databend/security/ca.crt"
raft_secret_file           = "/etc/databend/security/raft.secret"
raft_accepted_secrets_file = "/etc/databend/security/raft.secret"
raft_secret_strict         = true
# Choose leases if the nodes are 1 ms or more apart: reads then need no round trip, and a failover takes 0.2 s longer.
# Leases assume that every clock is synchronized and drifts by at most 1 %, also across a migration of its machine.
# read_lease               = true

[grpc_auth]
strict = true

[[grpc_auth.credentials]]
username      = "admin"
password_file = "/etc/databend/security/admin.secret"

[[grpc_auth.credentials]]
username      = "query"
password_file = "/etc/databend/security/query.secret"

[[grpc_auth.credentials]]
username      = "monitor"
password_file = "/etc/databend/security/monitor.secret"
status_only   = true

[backup]
$5url      = $6
$5key_file = "/etc/databend/security/backup.key"
)";

bool IsAddress(const std::string& host) { return pki::IsIpAddress(std::string(WithoutBrackets(host))); }

std::string AllInterfacesFor(const std::string& host) { return host.contains(':') ? "[::]" : "0.0.0.0"; }

// Returns the address on which a new node at `host` listens, given that `model` listens on `listen`. A port that the
// model keeps on loopback stays there. An address of the model's machine is replaced, because the new machine lacks it.
std::string ListenHostFor(const std::string& host, const std::string& listen, const NodeConfig& model) {
  const bool is_advertised = listen == model.raft_address().host || listen == model.client_address().host;
  const bool is_loopback = listen.starts_with("127.") || listen == "[::1]" || listen == "localhost";
  if (listen == "[::]" || (is_loopback && !is_advertised)) return listen;
  return listen != "0.0.0.0" && IsAddress(host) ? host : AllInterfacesFor(host);
}

// Returns the configuration of `model`, adapted for a new node with this `id` at `host`.
NodeConfig CloneForHost(const std::string& host, std::uint64_t id, const NodeConfig& model) {
  const config::Config& config = model.settings;
  TomlEditor file(model.text);
  file.Set("raft_config.id", std::to_string(id));
  file.Set("raft_config.raft_advertise_host", TomlString(host));
  file.Set("grpc_api_advertise_host", TomlString(host));
  file.Set("raft_config.raft_listen_host", TomlString(ListenHostFor(host, config.raft.raft_listen_host, model)));
  for (const auto& [key, address] : {std::pair{"grpc_api_address", config.grpc_api_address},
                                     {"admin_api_address", config.admin_api_address},
                                     {"metric_api_address", config.metric_api_address.value_or("")}}) {
    if (const auto listen = SplitHostPort(address))
      file.Set(key, TomlString(ToString(Endpoint{ListenHostFor(host, listen->host, model), listen->port})));
  }
  file.Erase("raft_config.single");
  file.Erase("raft_config.learner");
  file.Set("raft_config.bootstrap_if_empty", "true");
  return model.WithEditedText(file.text());
}

}  // namespace

// This check is stricter than the node's parser, because a certificate cannot carry every name that the parser accepts.
std::expected<std::string, std::string> CheckedHost(const std::string& host) {
  const auto refusal = [&host](const std::string& why) {
    return std::unexpected(config::Shown(host) + " is no host: " + why);
  };
  const auto normal = config::NormalHost(host);
  if (!normal) return refusal(normal.error());
  if (pki::IsIpAddress(host)) return normal;
  const auto is_plain = [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.'; };
  if (!std::ranges::all_of(host, is_plain) || host.starts_with('.') || host.starts_with('-') || host.contains(".."))
    return refusal("write a DNS name, or an IP address without brackets");
  if (ParseNumber(host.substr(host.rfind('.') + 1)))
    return refusal("an IPv4 address has four numbers from 0 to 255, and a DNS name does not end in a number");
  return normal;
}

std::vector<NodeConfig> FirstMembers(const std::vector<std::string>& hosts, const std::string& name,
                                     const std::string& backup_url) {
  std::vector<std::string> peers;
  for (const std::string& host : hosts) peers.push_back(ToString(Endpoint{CheckedHost(host).value(), kRaftPort}));
  const std::string formation =
      hosts.size() == 1 ? "single                     = true"
                        : "join                       = " + TomlList(peers) + "\nbootstrap_if_empty         = true";
  std::vector<NodeConfig> members;
  for (const std::string& host : hosts) {
    const std::string text = absl::Substitute(kNodeConfig, members.size() + 1, name, CheckedHost(host).value(),
                                              AllInterfacesFor(host), formation, backup_url.empty() ? "# " : "",
                                              TomlString(backup_url.empty() ? "s3://BUCKET/PREFIX" : backup_url));
    members.push_back(ParseNodeConfig(text, host).value());
    members.back().name = host;
  }
  return members;
}

std::vector<NodeConfig> AdditionalMembers(const std::vector<std::string>& hosts, std::uint64_t first_id,
                                          const NodeConfig& model, const std::vector<NodeConfig>& members) {
  std::vector<NodeConfig> added;
  for (const std::string& host : hosts) {
    added.push_back(CloneForHost(CheckedHost(host).value(), first_id + added.size(), model));
    added.back().name = host;
  }
  std::vector<NodeConfig> all = members;
  all.insert(all.end(), added.begin(), added.end());
  for (NodeConfig& node : added) {
    TomlEditor file(node.text);
    file.Set("raft_config.join", JoinList(all));
    node = node.WithEditedText(file.text());
  }
  return added;
}

NodeConfig WithoutPeer(const NodeConfig& node, const Endpoint& removed, const std::vector<NodeConfig>& remaining) {
  const config::RaftConfig& raft = node.settings.raft;
  const auto is_removed = [&removed](const std::string& peer) { return SplitHostPort(peer) == removed; };
  if (std::ranges::none_of(raft.join, is_removed)) return node;
  TomlEditor file(node.text);
  if (remaining.size() == 1 && raft.bootstrap_if_empty) {
    file.Set("raft_config.single", "true");
    file.Erase("raft_config.join");
    file.Erase("raft_config.bootstrap_if_empty");
  } else {
    file.Set("raft_config.join", JoinList(remaining));
  }
  return node.WithEditedText(file.text());
}

}  // namespace metasrv::ctl
