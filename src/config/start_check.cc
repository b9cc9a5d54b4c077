#include "config/start_check.h"

#include <filesystem>
#include <system_error>

#include "common/escape.h"
#include "common/result.h"
#include "config/backup.h"
#include "config/protections.h"
#include "config/raft_tls.h"
#include "io/real/bucket/open.h"
#include "io/real/host/directory_help.h"
#include "io/real/host/read_file.h"
#include "io/real/posix/bind_port.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/tls.h"

namespace metasrv::config {
namespace {

using Checked = std::expected<void, std::string>;

Checked CheckPort(const TlsFiles& files, const std::string& failure) {
  if (!files.enabled()) return {};
  if (auto checked = CheckTlsFiles(files); !checked) return std::unexpected(failure + ": TLS: " + checked.error());
  // OpenSSL has further requirements, such as a minimum key length.
  const auto pem = [](const std::string& path) { return io::ReadFile(path).value_or(""); };
  const auto usable = io::TlsCredentials::ForServer({pem(files.cert), pem(files.key), pem(files.ca)}, "h2");
  if (!usable) return std::unexpected(failure + ": TLS: " + usable.error());
  return {};
}

// Checks the log directory without creating anything. Permissions are not checked, because they depend on the calling
// user. The default directory is not checked, because it depends on the working directory.
Checked CheckLogFiles(const Config& config) {
  if (!config.log_file.on) return {};
  RETURN_IF_ERROR(LogFileName(config));
  const std::string& dir = config.log_file.dir;
  const std::string remedy = dir == Config().log_file.dir ? "" : io::DirectoryRemedy(dir);
  if (!remedy.empty()) return std::unexpected(NameOfLogDirectory(config) + ": " + remedy);
  return {};
}

// This check is safe offline: opening an object store only reads the environment, and accesses neither storage nor
// credentials.
Checked CheckArchive(const Config& config) {
  if (!config.backup.is_on()) return {};
  RETURN_IF_ERROR(ReadArchiveKey(config));
  const auto store = io::OpenObjectStore(config.backup.url, io::PosixFileSystem(), io::ObjectAccess::kWrite);
  if (!store) return std::unexpected(NameOf(config, "backup.url") + ": " + store.error());
  return {};
}

}  // namespace

bool MayHoldNode(const std::string& raft_dir) {
  std::error_code denied;
  return std::filesystem::exists(raft_dir + "/df_meta", denied) || denied;
}

void ResolveRaftHost(Config& config) {
  config.raft_listen_addresses = io::LocalAddressesOf(config.raft.raft_listen_host);
}

TlsFiles ClientTlsFiles(const Config& config) {
  return {config.grpc_tls_server_cert, config.grpc_tls_server_key, config.grpc_tls_client_ca,
          "`grpc_tls_server_cert`",    "`grpc_tls_server_key`",    "`grpc_tls_client_ca`"};
}

TlsFiles AdminTlsFiles(const Config& config) {
  return {config.admin_tls_server_cert, config.admin_tls_server_key, config.admin_tls_client_ca,
          "`admin_tls_server_cert`",    "`admin_tls_server_key`",    "`admin_tls_client_ca`"};
}

std::expected<std::string, std::string> LogFileName(const Config& config) {
  // File names may have 255 bytes; the hour, number and extension need the rest.
  constexpr std::size_t kBytesMax = 225;
  std::string name = "databend-meta-" + std::to_string(config.raft.id) + "@" + Printable(config.raft.cluster_name);
  if (name.size() <= kBytesMax && !name.contains('/')) return name;
  return std::unexpected(NameOf(config, "raft_config.cluster_name") +
                         " is part of the log files' names: write at most 200 bytes, none of them `/`");
}

std::string NameOfLogDirectory(const Config& config) {
  return NameOf(config, config.log_dir == config.log_file.dir ? "log_dir" : "log.file.dir");
}

Checked CheckStart(const Config& config, bool has_data) {
  if (auto valid = ValidateRaft(config, has_data); !valid) return valid;
  // A leave opens no port and no log file.
  if (!config.raft.leave_via.empty()) return CheckRaftTls(config.raft, PeerRole::kCaller);
  if (auto valid = CheckProtections(config); !valid) return valid;
  if (auto valid = CheckLogFiles(config); !valid) return valid;
  if (auto valid = CheckArchive(config); !valid) return valid;
  if (auto valid = CheckRaftDialling(config.raft); !valid) return valid;
  if (auto valid = CheckPort(RaftTlsFiles(config.raft), "bind raft service"); !valid) return valid;
  if (auto valid = CheckPort(RaftTlsPortFiles(config.raft), "bind raft service"); !valid) return valid;
  if (auto valid = CheckPort(AdminTlsFiles(config), "Failed to start http server"); !valid) return valid;
  return CheckPort(ClientTlsFiles(config), "Databend meta service error");
}

}  // namespace metasrv::config
