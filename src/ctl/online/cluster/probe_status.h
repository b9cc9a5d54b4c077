#pragma once

#include <string>

#include "client/session.h"
#include "ctl/online/cluster/choice.h"
#include "meta.pb.h"

// Converts a node's status response into a Probe. The responses of every release and of upstream are supported.
namespace metasrv::ctl {

[[nodiscard]] Probe ProbeOf(const std::string& grpc_address, const meta::ClusterStatus& status);
// `body` is the response to /v1/cluster/status. Any other text gives a probe in state kAnswered without an id.
[[nodiscard]] Probe ProbeOfAdminPort(const std::string& admin_address, const std::string& body);

// Returns whether the node has a verdict on its cluster, and it is worse than "serving".
[[nodiscard]] bool HasUrgentVerdict(const meta::ClusterStatus& status);

// Returns the error of a call, given the status that its node has reported afterwards. If a lack of a quorum or a
// leader has failed the call, the first line says so.
[[nodiscard]] std::string ExplainFailure(const client::Failure& failure, const meta::ClusterStatus& status);

}  // namespace metasrv::ctl
