#include "server/config/start_check.h"

#include <filesystem>
#include <system_error>

#include "server/config/backup.h"
#include "server/raft_tls.h"

namespace metasrv::server {
namespace {

using Checked = std::expected<void, std::string>;

Checked CheckPort(const TlsFiles& files, const std::string& failure) {
  if (!files.enabled()) return {};
  auto checked = CheckTlsFiles(files);
  if (!checked) return std::unexpected(failure + ": TLS: " + checked.error());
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

Checked CheckStart(const Config& config, bool has_data) {
  if (auto valid = ValidateRaft(config, has_data); !valid) return valid;
  if (!config.raft.leave_via.empty()) return {};  // it opens no port
  if (auto key = ReadArchiveKey(config); !key) return std::unexpected(key.error());
  if (auto valid = CheckRaftDialling(config.raft); !valid) return valid;
  if (auto valid = CheckPort(RaftTlsPortFiles(config.raft), "bind raft service"); !valid) return valid;
  if (auto valid = CheckPort(AdminTlsFiles(config), "Failed to start http server"); !valid) return valid;
  return CheckPort(ClientTlsFiles(config), "Databend meta service error");
}

}  // namespace metasrv::server
