#pragma once

#include <expected>
#include <string>

#include "server/config/config.h"

// Checks the keys of logins and of the second raft port. Errors: the text for the operator.
namespace metasrv::server {

[[nodiscard]] std::expected<void, std::string> ValidateLogins(const Config& config);
[[nodiscard]] std::expected<void, std::string> ValidateRaftTlsPort(const RaftConfig& raft);

}  // namespace metasrv::server
