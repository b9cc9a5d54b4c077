#pragma once

#include <expected>
#include <string>
#include <vector>

#include "server/access/exposure.h"
#include "server/access/gate.h"
#include "server/config/config.h"

// From the configuration to the access policy.
namespace metasrv::server {

// `grpc_api_user` first, then those of [grpc_auth].
[[nodiscard]] std::vector<access::Login> LoginsOf(const Config& config);

// Requires: the configuration is valid. The scopes of tokens are left to the caller.
[[nodiscard]] access::GateOptions GateOptionsOf(const Config& config);

// The permissions of each kind of caller on each port, with the warnings of ConfigWarnings.
[[nodiscard]] access::Report DescribeAccess(const Config& config);

// Keys that look like protection and give none: misplaced or unknown ones, and half a TLS pair.
[[nodiscard]] std::vector<access::Warning> ConfigWarnings(const Config& config);

// Why the page takes no orders for other members; empty: it does.
[[nodiscard]] std::string WhyNoOrdersForOthers(const Config& config);

}  // namespace metasrv::server
