#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "json/request_json.h"

namespace metasrv::server {

// Describes, for the audit trail, the change of membership or features that a request to the raft port asks for.
// Returns nullopt for reads and for writes of keys.
[[nodiscard]] std::optional<std::string> ClusterChangeIn(const json::ForwardRequest& request);
// Describes the change in another member's call. `peer_frame` is the serialized pb::PeerFrame.
[[nodiscard]] std::optional<std::string> ClusterChangeIn(std::string_view peer_frame);

}  // namespace metasrv::server
