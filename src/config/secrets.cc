#include "config/secrets.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <cstring>

#include "common/result.h"
#include "config/rules.h"
#include "io/real/posix/posix_file_system.h"
#include "io/secret_file.h"

namespace metasrv::config {
namespace {

using Result = std::expected<void, std::string>;

// Returns the trimmed text of the file `path`, which the setting `name` names.
std::expected<std::string, std::string> ReadSecretText(const std::string& name, const std::string& path) {
  ASSIGN_OR_RETURN(const auto bytes, ReadNamedSecretFile(name, path));
  auto text = io::ParseSecret(bytes);
  if (!text) return std::unexpected(name + ": " + Shown(path) + ": " + text.error());
  if (text->empty()) return std::unexpected(name + ": " + Shown(path) + " is empty; write the secret into it");
  return text;
}

// Reads the setting `key` from the file that `<key>_file` names.
Result ReadSecret(Config& config, const std::string& key, const std::optional<std::string>& path,
                  std::optional<std::string>& secret) {
  if (!path) return {};
  const std::string name = "`" + key + "_file`";
  if (secret) return std::unexpected("`" + key + "` and " + name + " are both set: remove one of them");
  ASSIGN_OR_RETURN(secret, ReadSecretText(name, *path));
  if (secret->contains('\n')) {
    config.value_warnings.push_back(name + ": " + Shown(*path) +
                                    " has several lines; all of it is the secret: save the secret alone on one line");
  }
  return {};
}

// A line with a `#` in front is meant to retire its secret, but would be a secret that is as widely known.
Result RefuseComments(const std::string& name, const std::string& path, const std::string& text) {
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  if (std::ranges::none_of(lines, [](const std::string& line) { return Trimmed(line).starts_with('#'); })) return {};
  return std::unexpected(name + ": " + Shown(path) +
                         " has a line that begins with `#`, and a comment is no secret: delete that line, or choose a "
                         "secret with another first character");
}

// Reads `raft_secret_file`, and `raft_accepted_secrets_file`, which has one secret on each line.
Result ReadRaftSecrets(Config& config, RaftConfig& raft) {
  RETURN_IF_ERROR(ReadSecret(config, "raft_secret", raft.raft_secret_file, raft.raft_secret));
  if (raft.raft_secret_file)
    RETURN_IF_ERROR(RefuseComments("`raft_secret_file`", *raft.raft_secret_file, raft.raft_secret.value()));
  if (!raft.raft_accepted_secrets_file) return {};
  const std::string name = "`raft_accepted_secrets_file`";
  ASSIGN_OR_RETURN(const std::string text, ReadSecretText(name, *raft.raft_accepted_secrets_file));
  for (const auto line : absl::StrSplit(text, '\n', absl::SkipWhitespace()))
    raft.raft_accepted_secrets.push_back(Trimmed(std::string(line)));
  return RefuseComments(name, *raft.raft_accepted_secrets_file, text);
}

}  // namespace

std::expected<std::string, std::string> ReadNamedSecretFile(const std::string& name, const std::string& path) {
  const auto bytes = io::ReadSecretFile(io::PosixFileSystem(), path);
  if (bytes) return *bytes;
  return std::unexpected(name + ": cannot read " + Shown(path) + ": " + std::strerror(bytes.error().code) +
                         "; correct the path, or let the user of this process read the file");
}

Result ReadSecretFiles(Config& config) {
  auto read = ReadSecret(config, "grpc_api_password", config.grpc_api_password_file, config.grpc_api_password);
  for (Credential& login : config.grpc_auth.credentials) {
    if (read) read = ReadSecret(config, "grpc_auth.credentials.password", login.password_file, login.password);
  }
  return read ? ReadRaftSecrets(config, config.raft) : read;
}

}  // namespace metasrv::config
