#pragma once

#include <string>

#include "ctl/cluster/choice.h"
#include "meta.pb.h"

// Reads a node's status into a Probe, from every release and from upstream.
namespace metasrv::ctl {

[[nodiscard]] Probe ProbeOf(const std::string& grpc_address, const meta::ClusterStatus& status);
// `body` is the answer of /v1/cluster/status. Any other text gives a probe that has answered, and has no id.
[[nodiscard]] Probe ProbeOfAdminPort(const std::string& admin_address, const std::string& body);

}  // namespace metasrv::ctl
