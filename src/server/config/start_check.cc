#include "server/config/start_check.h"

#include <filesystem>
#include <system_error>

#include "client/read_file.h"
#include "common/result.h"
#include "io/objects/open.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/tls.h"
#include "server/config/backup.h"
#include "server/config/directory_help.h"
#include "server/config/raft_tls.h"

namespace metasrv::server {
namespace {

using Checked = std::expected<void, std::string>;

Checked CheckPort(const TlsFiles& files, const std::string& failure) {
  if (!files.enabled()) return {};
  if (auto checked = CheckTlsFiles(files); !checked) return std::unexpected(failure + ": TLS: " + checked.error());
  // OpenSSL has demands of its own, such as the length of a key.
  const auto pem = [](const std::string& path) { return client::ReadFile(path).value_or(""); };
  const auto usable = io::TlsCredentials::ForServer({pem(files.cert), pem(files.key), pem(files.ca)}, "h2");
  if (!usable) return std::unexpected(failure + ": TLS: " + usable.error());
  return {};
}

// Creates nothing. Permissions depend on the caller, and the default directory on the working directory.
Checked CheckLogFiles(const Config& config) {
  if (!config.log_file.on) return {};
  RETURN_IF_ERROR(LogFileName(config));
  const std::string& dir = config.log_file.dir;
  const std::string remedy = dir == Config().log_file.dir ? "" : DirectoryRemedy(dir);
  if (!remedy.empty()) return std::unexpected(NameOfLogDirectory(config) + ": " + remedy);
  return {};
}

// Opening a store reads the environment, and touches neither storage nor credentials.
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

TlsFiles ClientTlsFiles(const Config& config) {
  return {config.grpc_tls_server_cert, config.grpc_tls_server_key, config.grpc_tls_client_ca,
          "`grpc_tls_server_cert`",    "`grpc_tls_server_key`",    "`grpc_tls_client_ca`"};
}

TlsFiles AdminTlsFiles(const Config& config) {
  return {config.admin_tls_server_cert, config.admin_tls_server_key, config.admin_tls_client_ca,
          "`admin_tls_server_cert`",    "`admin_tls_server_key`",    "`admin_tls_client_ca`"};
}

std::expected<std::string, std::string> LogFileName(const Config& config) {
  constexpr std::size_t kBytesMax = 225;  // file systems take 255; hour, number and ending need the rest
  std::string name = "databend-meta-" + std::to_string(config.raft.id) + "@" + config.raft.cluster_name;
  if (name.size() <= kBytesMax && !name.contains('/') && !name.contains('\0')) return name;
  return std::unexpected(NameOf(config, "raft_config.cluster_name") +
                         " is part of the log files' names: write at most 200 bytes, none of them `/`");
}

std::string NameOfLogDirectory(const Config& config) {
  return NameOf(config, config.log_dir == config.log_file.dir ? "log_dir" : "log.file.dir");
}

Checked CheckStart(const Config& config, bool has_data) {
  if (auto valid = ValidateRaft(config, has_data); !valid) return valid;
  if (!config.raft.leave_via.empty()) return CheckRaftTls(config.raft, PeerRole::kCaller);  // no port, no log file
  if (auto valid = CheckLogFiles(config); !valid) return valid;
  if (auto valid = CheckArchive(config); !valid) return valid;
  if (auto valid = CheckRaftDialling(config.raft); !valid) return valid;
  if (auto valid = CheckPort(RaftTlsFiles(config.raft), "bind raft service"); !valid) return valid;
  if (auto valid = CheckPort(RaftTlsPortFiles(config.raft), "bind raft service"); !valid) return valid;
  if (auto valid = CheckPort(AdminTlsFiles(config), "Failed to start http server"); !valid) return valid;
  return CheckPort(ClientTlsFiles(config), "Databend meta service error");
}

}  // namespace metasrv::server
