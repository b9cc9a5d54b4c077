#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "ctl/init/node_config.h"

// Generates the configurations of nodes that are not running yet.
namespace metasrv::ctl {

// Validates `host`, and returns it as the node's parser normalizes it. Errors: the text has the cause and the remedy.
[[nodiscard]] std::expected<std::string, std::string> CheckedHost(const std::string& host);

// Returns the members of a new, secured cluster, with ids from 1. An empty `backup_url` means no archive.
// Requires: CheckedHost accepts the hosts.
[[nodiscard]] std::vector<NodeConfig> FirstMembers(const std::vector<std::string>& hosts, const std::string& name,
                                                   const std::string& backup_url);

// Returns one new voter for each host, with ids from `first_id`. Each has the settings of `model`, and its `join` lists
// `members` and the new nodes.
// Requires: CheckedHost accepts the hosts.
[[nodiscard]] std::vector<NodeConfig> AdditionalMembers(const std::vector<std::string>& hosts, std::uint64_t first_id,
                                                        const NodeConfig& model,
                                                        const std::vector<NodeConfig>& members);

// If the `join` of `node` lists `removed`, returns `node` with a `join` of `remaining`. Otherwise returns it unchanged.
[[nodiscard]] NodeConfig WithoutPeer(const NodeConfig& node, const Endpoint& removed,
                                     const std::vector<NodeConfig>& remaining);

}  // namespace metasrv::ctl
