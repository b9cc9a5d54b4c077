#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "ctl/offline/terminal/terminal.h"
#include "ctl/online/cluster/choice.h"

namespace metasrv::client {
class MetaClient;
}  // namespace metasrv::client

// Probes the endpoints of a command to find the node that serves it, and finds that node's ports.
namespace metasrv::ctl {

// Probes all addresses in parallel, and waits for every result. The results have the order of `addresses`.
[[nodiscard]] std::vector<Probe> ProbeAll(const std::vector<Address>& addresses);

// Returns the node that serves a command; every command that calls a cluster begins here. If no endpoint has a leader,
// and `purpose` needs a leader or an overview, the other known addresses of the cluster are probed too.
[[nodiscard]] std::expected<Probe, std::string> ChooseNode(const Via& via, Purpose purpose, const Terminal& terminal);

// Whether another member of its cluster may answer in place of a node, as it does behind a balancer.
enum class Substitute : std::uint8_t { kAlways, kAsLastResort, kNever };

// Returns the probe of the first of `candidates` at which `node` or a substitute answers. The check is needed because,
// from this machine, a loopback address or a tunnel can lead to another cluster.
[[nodiscard]] std::expected<Probe, std::string> FindAdminPort(const Probe& node,
                                                              const std::vector<std::string>& candidates,
                                                              Substitute substitute);
// Returns the addresses at which a node's admin port may be reachable: the configured port at `host`, and the
// configured address itself.
[[nodiscard]] std::vector<std::string> AdminCandidates(const std::string& host, const std::string& configured);
// Returns the probe of the admin port of `node`, or one that says why that port or `node` has not answered.
[[nodiscard]] Probe ProbeAdminPortOf(const Probe& node, Substitute substitute = Substitute::kAlways);
// Requires: `node` has answered.
[[nodiscard]] std::expected<Probe, std::string> FindAdminPortOf(const Probe& node,
                                                                Substitute substitute = Substitute::kAlways);

// Logs in at the client port of `node`. A call that fails there is explained by the state of the cluster. Requires:
// that port has answered.
[[nodiscard]] std::expected<std::unique_ptr<client::MetaClient>, std::string> Connect(const Probe& node);

// Prints which cluster a command is about to change.
void PrintTargetCluster(const Probe& node, const std::string& address, const Terminal& terminal);

}  // namespace metasrv::ctl
