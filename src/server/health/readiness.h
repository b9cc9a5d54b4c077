#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/clock.h"
#include "node/context.h"
#include "server/health/phase.h"
#include "server/health/report.h"

namespace metasrv::server {

// The name and the reason of each check that fails (administration.md §3.2). Empty: the node is ready.
using FailedChecks = std::vector<std::pair<std::string, std::string>>;

// "the process is ..."
[[nodiscard]] std::string Describe(Phase phase);
// The checks that need no node.
[[nodiscard]] FailedChecks CheckPhase(Phase phase);

// Those of the phase, and the findings about `member` that concern a check.
[[nodiscard]] FailedChecks ChecksOf(Phase phase, const HealthReport& member);

// Tries linearizable reads for the readiness of a node. Lives on the loop, and outlives the node.
class ReadProbe {
 public:
  // Both outlive this.
  ReadProbe(io::EventLoop& loop, const io::Clock& clock) : loop_(loop), clock_(clock), timer_(loop) {}

  // Calls `done` within Kubernetes' default probe timeout of one second. Afterwards RecentError tells the result.
  void Read(node::Node& node, std::function<void()> done);
  // For the status page, which cannot wait: starts a read for its next request.
  void ReadLater(node::Node& node);
  // Why the last read has failed; empty if it has not. None: no read has ended recently.
  [[nodiscard]] std::optional<std::string> RecentError() const;

 private:
  io::EventLoop& loop_;
  const io::Clock& clock_;
  node::Timer timer_;
  bool is_reading_for_page_ = false;
  std::optional<Instant> read_at_;
  std::string read_error_;
};

}  // namespace metasrv::server
