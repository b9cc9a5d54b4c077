#pragma once

#include <cstdint>

#include "server/http_routes.h"
#include "server/node_handle.h"

namespace metasrv::server {

// What the process is doing. Only kServing is ready.
enum class Phase : std::uint8_t {
  kOpening,
  kConvertingUpstreamData,
  kConvertingLog,
  kRecovering,
  kJoining,
  kServing,
  kDiscarding,
  kStopping,
};

// The answer of /v1/ready (operations.md §3.2): 200, or 503 with every failed check. Tries a linearizable read, and
// returns within Kubernetes' default probe timeout of one second. Requires: not called on the node's loop.
[[nodiscard]] HttpReply CheckReadiness(Phase phase, NodeHandle& node);

// The answer of the admin port while no node runs: /v1/health passes, and every other route is 503 and names `phase`.
[[nodiscard]] HttpReply AnswerWithoutNode(Phase phase, const net::HttpRequest& request);

}  // namespace metasrv::server
