#include "process/credential_watch.h"

#include <filesystem>
#include <iomanip>
#include <map>
#include <sstream>
#include <utility>

#include "common/result.h"
#include "config/access.h"
#include "config/protections.h"
#include "config/settings.h"
#include "io/mutex.h"
#include "io/real/daemon/file_writers.h"
#include "logging/log.h"

namespace metasrv {
namespace {

using config::Config;

Config WithCredentialsOf(const Config& source, Config config) {
  config.grpc_api_user = source.grpc_api_user;
  config.grpc_api_password = source.grpc_api_password;
  config.grpc_api_password_file = source.grpc_api_password_file;
  config.grpc_auth = source.grpc_auth;
  config.admin_auth = source.admin_auth;
  config.raft.raft_secret = source.raft.raft_secret;
  config.raft.raft_secret_file = source.raft.raft_secret_file;
  config.raft.raft_accepted_secrets = source.raft.raft_accepted_secrets;
  config.raft.raft_accepted_secrets_file = source.raft.raft_accepted_secrets_file;
  return config;
}

bool HaveSameCredentials(const Config& a, const Config& b) {
  const bool has_same_tokens = AdminTokensOf(a) == AdminTokensOf(b) &&
                               a.admin_auth.is_present == b.admin_auth.is_present &&
                               a.admin_auth.strict == b.admin_auth.strict;
  return has_same_tokens && LoginsOf(a) == LoginsOf(b) && a.raft.raft_secret == b.raft.raft_secret &&
         a.raft.raft_accepted_secrets == b.raft.raft_accepted_secrets;
}

void AuditReload(const char* kind, const std::string& name, const char* change) {
  std::ostringstream line;
  line << "AUDIT: reloaded " << kind << "=" << std::quoted(name) << " change=" << change;
  logging::LogAudit(server::LogLevel::kInfo, line.str());
}

// Records each credential that differs between the two lists, by its name.
template <class T>
void AuditReloads(const char* kind, const std::vector<T>& before, const std::vector<T>& after, std::string T::*name) {
  std::map<std::string, const T*> removed;
  for (const T& old : before) removed[old.*name] = &old;
  for (const T& now : after) {
    const auto old = removed.extract(now.*name);
    if (!old || *old.mapped() != now) AuditReload(kind, now.*name, old ? "changed" : "added");
  }
  for (const auto& [gone, old] : removed) AuditReload(kind, gone, "removed");
}

void AuditReloads(const Config& before, const Config& after) {
  AuditReloads("login", LoginsOf(before), LoginsOf(after), &server::access::Login::user);
  AuditReloads("admin_token", AdminTokensOf(before), AdminTokensOf(after), &server::access::AdminToken::name);
  if (before.raft.raft_secret != after.raft.raft_secret) AuditReload("secret", "raft_secret", "changed");
  // A node accepts its own secret in any case.
  const auto further_secrets = [](const Config& config) {
    std::vector<std::string> secrets = config.raft.raft_accepted_secrets;
    std::erase(secrets, config.raft.raft_secret);
    return secrets;
  };
  if (further_secrets(before) != further_secrets(after)) AuditReload("secret", "raft_accepted_secrets", "changed");
}

std::vector<std::string> FilesOf(const Config& config) {
  std::vector<std::string> paths = NamedFiles(config);
  paths.push_back(config.config_file);
  return paths;
}

// Makes the checks of a start. A misspelt `read_only` would otherwise let a login write, and a truncated file would
// open the ports.
std::expected<void, std::string> CheckReloadedConfig(const Config& in_use, const Config& loaded) {
  Config next = WithCredentialsOf(loaded, in_use);
  next.unknown_keys = loaded.unknown_keys;
  RETURN_IF_ERROR(ValidateAddresses(next));
  RETURN_IF_ERROR(ValidateRaft(next, /*initialised=*/true));
  RETURN_IF_ERROR(ValidateForPeers(next));
  RETURN_IF_ERROR(CheckProtections(next));
  if (GateOptionsOf(next).setup == GateOptionsOf(in_use).setup) return {};
  return std::unexpected("it turns a protection on or off, which needs a restart");
}

}  // namespace

struct CredentialWatch::Shared {
  Shared(Config config, ConfigLoader with_load) : load(std::move(with_load)), in_use(std::move(config)) {}

  [[nodiscard]] Config InUse() {
    const io::MutexLock lock(mutex);
    return in_use;
  }
  std::expected<void, std::string> Reload();

  const ConfigLoader load;
  io::Mutex mutex;
  Config in_use ABSL_GUARDED_BY(mutex);
  Listener listener ABSL_GUARDED_BY(mutex);
};

// A node without credentials has nothing to reload, and a pipe cannot be read again.
CredentialWatch::CredentialWatch(const Config& config, ConfigLoader load)
    : shared_(std::make_shared<Shared>(config, std::move(load))) {
  std::error_code error;
  if (HaveSameCredentials(config, Config()) || !std::filesystem::is_regular_file(config.config_file, error)) return;
  io::WatchWriters(FilesOf(config));
  const auto reload = [shared = shared_] {
    const auto reloaded = shared->Reload();
    return reloaded ? reloaded : std::unexpected("the changed configuration cannot be used: " + reloaded.error());
  };
  files_.emplace(std::vector<std::string>(), reload,
                 [](const std::string& text) { logging::LogWarn("Logins and raft secrets: " + text); });
}

Config CredentialWatch::Subscribe(Listener listener) {
  const io::MutexLock lock(shared_->mutex);
  shared_->listener = std::move(listener);
  return shared_->in_use;
}

std::expected<void, std::string> CredentialWatch::Shared::Reload() {
  const Config before = InUse();
  RETURN_IF_ERROR(io::CheckNoWriter(FilesOf(before)));
  ASSIGN_OR_RETURN(const Config loaded, load());
  if (HaveSameCredentials(loaded, before)) return {};
  RETURN_IF_ERROR(CheckReloadedConfig(before, loaded));
  Config next = WithCredentialsOf(loaded, before);
  server::AccessUpdate update{server::access::Logins(LoginsOf(next), LoginsOf(before)),
                              {next.raft.raft_secret, next.raft.raft_accepted_secrets},
                              server::access::AdminTokens(AdminTokensOf(next)),
                              DescribeAccess(next).settings,
                              ShowConfig(next)};
  // A writer that has begun since the first check either still has its file open, or has changed what was read.
  RETURN_IF_ERROR(io::CheckNoWriter(FilesOf(loaded)));
  ASSIGN_OR_RETURN(const Config again, load());
  if (!HaveSameCredentials(again, loaded)) return std::unexpected("it is being written");
  AuditReloads(before, next);
  const io::MutexLock lock(mutex);
  in_use = std::move(next);
  if (listener) listener(std::move(update));
  return {};
}

}  // namespace metasrv
