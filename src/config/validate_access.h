#pragma once

#include <expected>
#include <string>

#include "config/config.h"

// Validates the settings of logins, of admin tokens and of the raft TLS port. Errors are messages for the operator.
namespace metasrv::config {

[[nodiscard]] std::expected<void, std::string> ValidateLogins(const Config& config);
[[nodiscard]] std::expected<void, std::string> ValidateAdminTokens(const Config& config);
[[nodiscard]] std::expected<void, std::string> ValidateRaftTlsPort(const RaftConfig& raft);

}  // namespace metasrv::config
