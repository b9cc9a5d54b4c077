#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "node/node.h"

namespace metasrv::server {

// Returns the leader's client address, to be sent as a hint (grpc-api.md §1.4), or nullopt if it is unknown or cannot
// be sent. The overload without `leader` is for a client whose call has failed here. It also returns nullopt if this
// node is the leader, or still believes so.
[[nodiscard]] std::optional<std::string> LeaderHint(const node::Node& node);
[[nodiscard]] std::optional<std::string> LeaderHint(const node::Node& node, NodeId leader);

// Returns the hint for a watch that this node refuses. Without a hint, Databend's client asks the same node again. So
// if no other node is known to lead, the hint names one of the other voters, and `turn` rotates through them.
[[nodiscard]] std::optional<std::string> OtherNodeHint(const node::Node& node, std::size_t turn);

}  // namespace metasrv::server
