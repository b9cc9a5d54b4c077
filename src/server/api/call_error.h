#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "net/status.h"
#include "node/client_api.h"
#include "node/watch.h"

namespace metasrv::server {

// Why calls fail, as clients see it.

// Whether a call that finds no leader sends its client elsewhere or reports that it could not be passed on (grpc-api.md
// §3).
enum class Routing { kForward, kRedirect };

// An unknown outcome has a status that clients retry only if the write has a request id, because the write would
// otherwise count twice. Requires: !result.ok().
[[nodiscard]] net::Status ErrorOfWrite(const node::Outcome& result, Routing routing, bool has_request_id,
                                       Duration leader_retry);
// `leader_retry` is the time of node/leader_retry.h.
[[nodiscard]] std::string NoLeaderText(Duration leader_retry);

// The call did its work, and its answer has `bytes` where `bytes_max` are possible: what databend-meta says then.
[[nodiscard]] net::Status ErrorOfLargeAnswer(std::uint64_t bytes, std::uint64_t bytes_max);
// The same of a transaction whose responses were left out (sm/reply_budget.h).
[[nodiscard]] net::Status ErrorOfLeftOut(std::uint64_t reply_bytes_max);
// The same of a reply whose JSON would not fit into the memory budget; none when it does. `request_bytes_max` 0: no
// limit.
[[nodiscard]] std::optional<net::Status> ErrorOfLargeJson(std::uint64_t reply_bytes, std::uint64_t request_bytes_max);

// The client has gone, or its deadline has passed. Only the metrics see this status.
[[nodiscard]] net::Status ErrorOfCancelled();

// The request is no message of this type.
[[nodiscard]] net::Status ErrorOfMalformed(const std::string& type);

// Requires: status is not kReady.
[[nodiscard]] net::Status ErrorOfRead(node::ReadStatus status);

[[nodiscard]] net::Status ErrorOfState(node::StateDefect defect);

// The call has kept a snapshot for a client that did not read (node::StateHolders).
[[nodiscard]] net::Status ErrorOfHeldState();

[[nodiscard]] net::Status ErrorOfWatch(node::WatchRefusal refusal);
[[nodiscard]] net::Status ErrorOfTooManyOnConnection(std::size_t watches_max);
[[nodiscard]] net::Status ErrorOfWatchEnd(node::WatchEnd end);

}  // namespace metasrv::server
