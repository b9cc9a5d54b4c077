#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "json/request_json.h"

namespace metasrv::server {

// What a request to the raft port asks to change of the members or the features, for the audit trail. None for reads
// and for writes of keys.
[[nodiscard]] std::optional<std::string> ClusterChangeIn(const json::ForwardRequest& request);
// `peer_frame`: the request of a member's call, not yet parsed.
[[nodiscard]] std::optional<std::string> ClusterChangeIn(std::string_view peer_frame);

}  // namespace metasrv::server
