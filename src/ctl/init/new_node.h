#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "ctl/init/node_config.h"

// The configurations of nodes that do not run yet.
namespace metasrv::ctl {

// Returns `host` in the normal form of the node's parser. Errors: the cause and the remedy.
[[nodiscard]] std::expected<std::string, std::string> CheckedHost(const std::string& host);

// Returns the members of a new, secured cluster, with ids from 1. An empty `backup_url` means no archive.
// Requires: CheckedHost accepts the hosts.
[[nodiscard]] std::vector<NodeConfig> FirstMembers(const std::vector<std::string>& hosts, const std::string& name,
                                                   const std::string& backup_url);

// Returns one new voter for each host, with ids from `first_id`. Each has the settings of `model`, and joins `members`
// and the other new ones. Requires: as above.
[[nodiscard]] std::vector<NodeConfig> FurtherMembers(const std::vector<std::string>& hosts, std::uint64_t first_id,
                                                     const NodeConfig& model, const std::vector<NodeConfig>& members);

// Returns `node` with a `join` of `remaining`, if its own names `removed`.
[[nodiscard]] NodeConfig WithoutPeer(const NodeConfig& node, const Endpoint& removed,
                                     const std::vector<NodeConfig>& remaining);

}  // namespace metasrv::ctl
