#pragma once

#include <expected>
#include <optional>
#include <string>

#include "server/config/config.h"

// Reads and checks the keys of logins, secrets and the second raft port. Errors: the text for the operator.
namespace metasrv::server {

// Fills each password and secret whose `_file` key is set.
[[nodiscard]] std::expected<void, std::string> ReadSecretFiles(Config& config);

// For the dotted path of an ignored key of security or backup: where it belongs, or the nearest key. Otherwise none.
[[nodiscard]] std::optional<std::string> RemedyOfSecurityKey(const std::string& path);

[[nodiscard]] std::expected<void, std::string> ValidateLogins(const Config& config);
[[nodiscard]] std::expected<void, std::string> ValidateRaftTlsPort(const RaftConfig& raft);

}  // namespace metasrv::server
