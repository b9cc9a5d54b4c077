#include "config/protections.h"

#include <variant>
#include <vector>

#include "config/access.h"
#include "config/raft_tls.h"
#include "config/rules.h"
#include "config/start_check.h"
#include "config/unknown_settings.h"
#include "io/real/bucket/url.h"

namespace metasrv::config {
namespace {

using Faults = std::vector<std::string>;

void CheckPair(const std::string& first, bool has_first, const std::string& second, bool has_second, Faults& faults) {
  if (has_first == has_second) return;
  const std::string& given = has_first ? first : second;
  const std::string& missing = has_first ? second : first;
  faults.push_back(given + " gives no TLS without " + missing + ": set that too, or remove " + given +
                   " to use plain text");
}

void CheckTlsPairs(const Config& config, Faults& faults) {
  for (const TlsFiles& tls : {ClientTlsFiles(config), AdminTlsFiles(config)})
    CheckPair(tls.cert_setting, !tls.cert.empty(), tls.key_setting, !tls.key.empty(), faults);
  CheckPair("`raft_tls_port`", config.raft.raft_tls_port.has_value(), "`raft_tls_server_cert`",
            config.raft.raft_tls_server_cert.has_value(), faults);
}

// The raft port gives a caller all data, so it defeats whatever protects the client port.
void CheckRaftPort(const Config& config, Faults& faults) {
  const RaftConfig& raft = config.raft;
  const bool has_secret = raft.raft_secret || !raft.raft_accepted_secrets.empty();
  if (raft.allow_open_raft_port && (has_secret || DemandsNodeCertificates(raft))) {
    faults.push_back(NameOf(config, "raft_config.allow_open_raft_port") +
                     " is for a node with neither a raft secret nor mutual TLS: remove it. While not every node sends "
                     "the secret, write `raft_secret_strict = false`");
  }
  if (raft.raft_secret_strict || raft.allow_open_raft_port) return;
  if (!raft.raft_secret && !raft.raft_accepted_secrets.empty()) {
    faults.emplace_back(
        "the node accepts raft secrets but sends none, so nodes like it would refuse it: set `raft_secret` or "
        "`raft_secret_file` under [raft_config], or `raft_secret_strict = false` while not every node sends one");
  }
  const server::access::GateOptions gate = GateOptionsOf(config);
  const bool is_closed = gate.setup.demands_secret || gate.setup.demands_node_certificates;
  const bool guards_clients = gate.setup.checks_passwords || !config.grpc_tls_client_ca.empty();
  if (is_closed || !guards_clients || gate.raft_addresses.is_loopback()) return;
  faults.push_back(std::string("the client port demands a ") + (gate.setup.checks_passwords ? "login" : "certificate") +
                   ", but the raft port gives all data to any machine that reaches " + Shown(raft.raft_listen_host) +
                   ": set the same `raft_secret` or `raft_secret_file` under [raft_config] of every node, or "
                   "`allow_open_raft_port = true` there to leave that port open");
}

void CheckArchiveKey(const Config& config, Faults& faults) {
  const BackupConfig& backup = config.backup;
  if (!backup.is_on()) return;
  const bool is_directory = std::holds_alternative<io::DirectoryLocation>(io::ParseObjectUrl(backup.url).value());
  const bool needs_waiver = !backup.key_file && !is_directory;
  if (needs_waiver == backup.allow_unencrypted) return;
  if (backup.allow_unencrypted) {
    faults.push_back(NameOf(config, "backup.allow_unencrypted") + " is for a bucket without a key, but " +
                     (is_directory ? "the archive is a directory" : "`backup.key_file` is set") + ": remove it");
    return;
  }
  faults.push_back(NameOf(config, "backup.url") +
                   " names a bucket, which would get Databend's credentials in plain text: set `key_file` under "
                   "[backup] to a file from `openssl rand -hex 32`, and keep a copy elsewhere; or set "
                   "`allow_unencrypted = true` there");
}

}  // namespace

std::expected<void, std::string> CheckProtections(const Config& config) {
  Faults faults = DescribeUnknownSettings(config);
  CheckTlsPairs(config, faults);
  CheckRaftPort(config, faults);
  CheckArchiveKey(config, faults);
  if (faults.empty()) return {};
  std::string text;
  for (const std::string& fault : faults) text += (text.empty() ? "" : "\n  and ") + fault;
  return std::unexpected(text);
}

}  // namespace metasrv::config
