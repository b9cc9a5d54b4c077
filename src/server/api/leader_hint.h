#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "node/node.h"

namespace metasrv::server {

// The address to give to clients as the leader's (grpc-api.md §1.4): none when it is unknown or can not be sent.
// Without `leader`, for a client whose call failed here: none either when this node leads, or has not noticed yet that
// another one does.
[[nodiscard]] std::optional<std::string> LeaderHint(const node::Node& node);
[[nodiscard]] std::optional<std::string> LeaderHint(const node::Node& node, NodeId leader);

// The hint for a watch that this node refuses. Databend's client asks the same node again unless it gets one, so
// without another leader it names one of the other voters, a different one with each `turn`.
[[nodiscard]] std::optional<std::string> OtherNodeHint(const node::Node& node, std::size_t turn);

}  // namespace metasrv::server
