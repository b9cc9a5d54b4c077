#include "ctl/init/texts.h"

#include <absl/strings/str_join.h>
#include <absl/strings/substitute.h>

#include <nlohmann/json.hpp>
#include <ranges>

#include "common/ids.h"
#include "common/remedy.h"
#include "ctl/init/pki.h"

namespace metasrv::ctl {
namespace {

constexpr std::uint16_t kClientPort = 9191;
constexpr std::uint16_t kRaftPort = 28004;

// The data gets a directory of its own, because the package's first node may have used /var/lib/databend/raft.
constexpr const char* kNodeConfig = R"(# Node $0 of the cluster $1.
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
read_only     = true

[backup]
$5url      = $6
$5key_file = "/etc/databend/security/backup.key"
$5if_empty = "refuse"
)";

constexpr const char* kQueryConfig = R"(# For the configuration of each query node, which also needs a copy of ca.crt.
# Query nodes 1.2.739 to 1.2.847 cannot use TLS: they panic with `no process-level CryptoProvider`. For those, omit the
# two rpc_tls keys, and put `api_tls_optional = true` at the top of each meta node's configuration. They still log in,
# but their password and data are not encrypted.
[meta]
endpoints                        = $0
username                         = "query"
password                         = $1
rpc_tls_meta_server_root_ca_cert = "/etc/databend/meta-ca.crt"
rpc_tls_meta_service_domain_name = "$2"
)";

// A JSON string is a TOML string too.
std::string TomlString(const std::string& text) { return nlohmann::json(text).dump(); }

std::string AddressList(const auto& hosts, std::uint16_t port) {
  std::vector<std::string> addresses;
  for (const std::string& host : hosts) addresses.push_back(TomlString(ToString(Endpoint{host, port})));
  return "[" + absl::StrJoin(addresses, ", ") + "]";
}

// tar gives the files to the service's user, and replaces each one whole.
std::string CopyCommands(const auto& hosts, const std::string& directory, const char* files, const char* then) {
  std::string text;
  for (const std::string& host : hosts) {
    text += absl::Substitute(
        "     tar -c --owner databend --group databend -C $0 $1 | ssh root@$2 'tar -x -C /etc/databend$3'\n",
        ShellWord(directory + "/nodes/" + host), files, host, then);
  }
  return text;
}

std::string DeploySteps(const auto& hosts, const std::string& directory) {
  return "1. Install the package on each new host: apt install ./databend-meta_*.deb\n"
         "2. Copy each node's files, and start it:\n" +
         CopyCommands(hosts, directory, "databend-meta.toml security", " && systemctl restart databend-meta");
}

}  // namespace

std::string NodeConfigText(const ClusterPlan& plan, std::uint64_t id, bool may_bootstrap) {
  const std::string& host = plan.hosts.at(id);
  const bool has_archive = !plan.backup_url.empty();
  const std::string formation =
      plan.hosts.size() == 1 ? "single                     = true"
                             : absl::Substitute("join                       = $0\nbootstrap_if_empty         = $1",
                                                AddressList(plan.hosts | std::views::values, kRaftPort), may_bootstrap);
  return absl::Substitute(kNodeConfig, id, plan.name, host.contains(':') ? "[" + host + "]" : host,
                          host.contains(':') ? "[::]" : "0.0.0.0", formation, has_archive ? "" : "# ",
                          TomlString(has_archive ? plan.backup_url : "s3://BUCKET/PREFIX"));
}

std::string ContextText(const ClusterPlan& plan) {
  const bool has_archive = !plan.backup_url.empty();
  return absl::Substitute(R"(# How databend-metactl reaches the cluster $0.
endpoints     = $1
tls_ca        = "ca.crt"
user          = "admin"
password_file = "admin.secret"
key_files     = ["backup.key"]
$2archive       = $3
)",
                          plan.name, AddressList(plan.hosts | std::views::values, kClientPort), has_archive ? "" : "# ",
                          TomlString(has_archive ? plan.backup_url : "s3://BUCKET/PREFIX"));
}

std::string QueryConfigText(const ClusterPlan& plan, const std::string& password) {
  return absl::Substitute(kQueryConfig, AddressList(plan.hosts | std::views::values, kClientPort), TomlString(password),
                          pki::kSharedName);
}

std::string FirstStepsText(const ClusterPlan& plan, const std::string& directory) {
  const bool is_directory = !plan.backup_url.empty() && !plan.backup_url.starts_with("s3://");
  return "Wrote the cluster " + plan.name + " to " + directory + ". Next:\n" +
         DeploySteps(plan.hosts | std::views::values, directory) +
         "3. Wait for the cluster:\n     export METACTL_CONTEXT=" + (directory.starts_with('/') ? "" : "\"$PWD\"/") +
         ShellWord(directory + "/context.toml") +
         "\n     databend-metactl wait-ready\n"
         "4. Give each query node the table in query.toml, and ca.crt as /etc/databend/meta-ca.crt.\n"
         "Keep this directory private, with a copy elsewhere: without backup.key the archive is unreadable.\n" +
         (plan.backup_url.empty()
              ? "The cluster has no continuous backup until you complete [backup] and the context.\n"
              : "") +
         (is_directory ? "All hosts must share the archive's directory, and the user databend must own it.\n" : "");
}

std::string AddingStepsText(const std::vector<std::string>& hosts, const std::string& directory) {
  return "Wrote the files of " + absl::StrJoin(hosts, ", ") + ". Next:\n" + DeploySteps(hosts, directory) + "3. Add " +
         AddressList(hosts, kClientPort) +
         " to the endpoints of the context and the query nodes, and run: databend-metactl wait-ready\n";
}

std::string RenewalStepsText(const ClusterPlan& plan, const std::string& directory) {
  return "Renewed the certificates for a year. Copy them; the nodes load them without a restart:\n" +
         CopyCommands(plan.hosts | std::views::values, directory, "security/node.crt", "");
}

}  // namespace metasrv::ctl
