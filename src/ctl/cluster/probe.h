#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "ctl/cluster/choice.h"
#include "ctl/terminal/terminal.h"

namespace metasrv::client {
class MetaClient;
}  // namespace metasrv::client

// From the endpoints of a command to the node that serves it, and to that node's ports.
namespace metasrv::ctl {

// Asks all addresses at once, and waits for each of them. The results have the order of `addresses`.
[[nodiscard]] std::vector<Probe> ProbeAll(const std::vector<Address>& addresses);

// Returns the node that serves a command; every command that calls a cluster begins here. If the endpoints have no
// leader and `purpose` needs one or an overview, the other known addresses of their cluster are asked too.
[[nodiscard]] std::expected<Probe, std::string> ChooseNode(const Via& via, Purpose purpose, const Terminal& terminal);

// Returns the first of `candidates` that leads to the node `id` of that cluster. A loopback address or a tunnel can
// lead to another node from here.
[[nodiscard]] std::expected<std::string, std::string> FindAdminPort(std::uint64_t id, const std::string& cluster_id,
                                                                    const std::vector<std::string>& candidates);
// The addresses at which a node may have its admin port: at `host`, and as the node has it in its configuration.
[[nodiscard]] std::vector<std::string> AdminCandidates(const std::string& host, const std::string& configured);
// Requires: `node` has answered.
[[nodiscard]] std::expected<std::string, std::string> AdminAddressOf(const Probe& node);

// Logs in at the client port of `node`. Requires: that port has answered.
[[nodiscard]] std::expected<std::unique_ptr<client::MetaClient>, std::string> Connect(const Probe& node);

// Prints which cluster a command is about to change.
void NameCluster(const Probe& node, const std::string& address, const Terminal& terminal);

}  // namespace metasrv::ctl
