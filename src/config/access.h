#pragma once

#include <expected>
#include <string>
#include <vector>

#include "config/config.h"
#include "server/access/exposure.h"
#include "server/access/gate.h"

// Derives the options of the access policy from the configuration.
namespace metasrv::config {

// Returns the configured logins: `grpc_api_user` first, then those of [grpc_auth].
[[nodiscard]] std::vector<server::access::Login> LoginsOf(const Config& config);

[[nodiscard]] std::vector<server::access::AdminToken> AdminTokensOf(const Config& config);

// Returns the hosts under which callers are expected to reach this node.
[[nodiscard]] std::vector<std::string> NamesOfNode(const Config& config);

// The caller must fill in `cluster` and `process_id` of the result. Requires: the configuration is valid.
[[nodiscard]] server::access::GateOptions GateOptionsOf(const Config& config);

// Describes the permissions of each kind of caller on each port.
[[nodiscard]] server::access::Report DescribeAccess(const Config& config);

// Returns whether other machines may use the admin port without a token, although a token is configured or no other
// credential is demanded of them.
[[nodiscard]] bool ServesNetworkWithoutToken(const Config& config);

// Returns why the admin port refuses anonymous control requests that target other members, or an empty string if it
// admits no anonymous caller of the network.
[[nodiscard]] std::string WhyMemberControlIsRefused(const Config& config);

}  // namespace metasrv::config
