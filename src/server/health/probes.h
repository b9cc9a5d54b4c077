#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "io/clock.h"
#include "node/context.h"
#include "server/admin/http_routes.h"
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

// The answer of /v1/ready (administration.md §3.2): 200, or 503 with every failed check. Tries a linearizable read, and
// returns within Kubernetes' default probe timeout of one second. Requires: not called on the node's loop.
[[nodiscard]] HttpReply CheckReadiness(Phase phase, NodeHandle& node);

// The checks of /v1/ready for the status page, which cannot wait for a read: each Check starts one, and a later Check
// reports its outcome. Lives on the node's loop, and outlives the node.
class ReadinessMonitor {
 public:
  // The reason of each failed check, by its name.
  using Failed = std::map<std::string, std::string>;

  // Both outlive this.
  ReadinessMonitor(io::EventLoop& loop, const io::Clock& clock) : clock_(clock), timer_(loop) {}

  // None: no check fails so far, but no read has ended recently.
  [[nodiscard]] std::optional<Failed> Check(Phase phase, node::Node& node);

 private:
  void StartRead(node::Node& node);

  const io::Clock& clock_;
  node::Timer timer_;
  std::optional<Instant> reading_since_;
  std::optional<Instant> read_at_;
  std::optional<std::string> read_error_;
};

// The answer of the admin port while no node runs: /v1/health passes, and every other route is 503 and names `phase`.
[[nodiscard]] HttpReply AnswerWithoutNode(Phase phase, const net::HttpRequest& request);

}  // namespace metasrv::server
