#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "json/request_json.h"
#include "peer.pb.h"

namespace metasrv::server {

// Describes, for the audit trail, the change of membership or features that a request to the raft port asks for.
// Returns nullopt for reads and for writes of keys.
[[nodiscard]] std::optional<std::string> ClusterChangeIn(const json::ForwardRequest& request);

struct PeerChange {
  std::string text;
  pb::Caller caller;  // set if the member relays an operator's request
};
// Describes the change or the control request in another member's call. `peer_frame` is the serialized pb::PeerFrame.
[[nodiscard]] std::optional<PeerChange> ClusterChangeIn(std::string_view peer_frame);

}  // namespace metasrv::server
