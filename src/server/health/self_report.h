#pragma once

#include <functional>
#include <string>

#include "io/clock.h"
#include "io/event_loop.h"
#include "node/client_api.h"
#include "node/context.h"
#include "server/health/probes.h"
#include "server/metrics/call_history.h"
#include "server/metrics/metrics.h"

namespace metasrv::server {

// What this node tells people about itself, through whichever member they look at the cluster (Node::AskMembers). Lives
// on the node's loop.
class SelfReport {
 public:
  // Everything borrowed outlives this.
  SelfReport(const Metrics& metrics, io::EventLoop& loop, const io::Clock& clock,
             std::function<access::Report()> access);

  // Counts calls from now on.
  void Start();
  // As JSON; server/health/overview.h reads it.
  [[nodiscard]] std::string Json(node::Node& node, Phase phase, const std::optional<ArchiveReport>& archive);

 private:
  const Metrics& metrics_;
  const io::Clock& clock_;
  const std::function<access::Report()> access_;
  node::Timer timer_;
  Instant counted_at_;
  CallHistory history_;
  ReadinessMonitor readiness_;
};

}  // namespace metasrv::server
