#include "server/config/secrets.h"

#include <cstring>
#include <sstream>

#include "common/result.h"
#include "common/text_encoding.h"
#include "io/posix/posix_file_system.h"
#include "io/secret_file.h"
#include "server/config/rules.h"

namespace metasrv::server {
namespace {

using Result = std::expected<void, std::string>;

// Reads the secret for the setting `key` from the file that `<key>_file` names. If the file can be read in two ways, a
// warning is added, in which `effect` states the consequence.
std::expected<io::Password, std::string> ReadSecret(Config& config, const std::string& key, const std::string& path,
                                                    bool is_also_set, const std::string& effect) {
  const std::string name = "`" + key + "_file`";
  if (is_also_set) return std::unexpected("`" + key + "` and " + name + " are both set: remove one of them");
  ASSIGN_OR_RETURN(const auto bytes, ReadNamedSecretFile(name, path));
  io::Password secret = io::ParsePassword(bytes);
  if (secret.value.empty()) return std::unexpected(name + ": " + Shown(path) + " is empty; write the secret into it");
  if (secret.format_warning.empty()) return secret;
  config.value_warnings.push_back(name + ": " + Shown(path) + " " + secret.format_warning + "; " +
                                  (secret.alternate.empty() ? "all of it is the secret" : effect) +
                                  ": save the secret alone on one line, as UTF-8 without a byte order mark");
  return secret;
}

Result ReadPassword(Config& config, const std::string& key, const std::optional<std::string>& path,
                    std::optional<std::string>& password) {
  if (!path) return {};
  ASSIGN_OR_RETURN(const auto secret,
                   ReadSecret(config, key, *path, password.has_value(), "both its bytes and its plain text log in"));
  password = secret.value;
  config.alternate_passwords[*path] = secret.alternate;
  return {};
}

Result ReadRaftSecret(Config& config, RaftConfig& raft) {
  if (!raft.raft_secret_file) return {};
  ASSIGN_OR_RETURN(const auto secret,
                   ReadSecret(config, "raft_secret", *raft.raft_secret_file, raft.raft_secret.has_value(),
                              "the node sends its plain text only if a header cannot carry its bytes"));
  raft.raft_secret = HeaderText(secret.value) || secret.alternate.empty() ? secret.value : secret.alternate;
  return {};
}

// Reads `raft_accepted_secrets_file`, which has one secret on each line.
Result ReadAcceptedSecrets(Config& config, RaftConfig& raft) {
  if (!raft.raft_accepted_secrets_file) return {};
  const std::string name = "`raft_accepted_secrets_file`";
  ASSIGN_OR_RETURN(const auto bytes, ReadNamedSecretFile(name, *raft.raft_accepted_secrets_file));
  const std::string file = name + ": " + Shown(*raft.raft_accepted_secrets_file);
  if (io::ParsePassword(bytes).value.empty()) return std::unexpected(file + " is empty; write the secret into it");
  std::istringstream lines(DecodeText(bytes).value_or(bytes));
  bool is_ambiguous = lines.view() != bytes;
  for (std::string line; std::getline(lines, line);) {
    const io::Password secret = io::ParsePassword(line + "\n");
    is_ambiguous |= !secret.format_warning.empty() || line.starts_with('#');
    for (const std::string& each : {secret.value, secret.alternate}) {
      if (!each.empty()) raft.raft_accepted_secrets.push_back(each);
    }
  }
  if (!is_ambiguous) return {};
  config.value_warnings.push_back(file +
                                  " has a comment, blanks around a line, or is not plain UTF-8; every line is "
                                  "accepted as a secret, also without its blanks: save only the secrets, as UTF-8");
  return {};
}

}  // namespace

std::expected<std::string, std::string> ReadNamedSecretFile(const std::string& name, const std::string& path) {
  const auto bytes = io::ReadSecretFile(io::PosixFileSystem(), path);
  if (bytes) return *bytes;
  return std::unexpected(name + ": cannot read " + Shown(path) + ": " + std::strerror(bytes.error().code) +
                         "; correct the path, or let the user of this process read the file");
}

Result ReadSecretFiles(Config& config) {
  auto read = ReadPassword(config, "grpc_api_password", config.grpc_api_password_file, config.grpc_api_password);
  for (Credential& login : config.grpc_auth.credentials) {
    if (read) read = ReadPassword(config, "grpc_auth.credentials.password", login.password_file, login.password);
  }
  if (read) read = ReadRaftSecret(config, config.raft);
  return read ? ReadAcceptedSecrets(config, config.raft) : read;
}

}  // namespace metasrv::server
