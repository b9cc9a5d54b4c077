#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/clock.h"
#include "node/context.h"
#include "server/health/phase.h"

namespace metasrv::server {

// The name and the reason of each check that fails (administration.md §3.2). Empty: the node is ready.
using FailedChecks = std::vector<std::pair<std::string, std::string>>;

// "the process is ..."
[[nodiscard]] std::string Describe(Phase phase);
// The checks that need no node.
[[nodiscard]] FailedChecks CheckPhase(Phase phase);

// Decides whether a node is ready, with a linearizable read. Lives on the loop, and outlives the node.
class Readiness {
 public:
  // Both outlive this.
  Readiness(io::EventLoop& loop, const io::Clock& clock) : loop_(loop), clock_(clock), timer_(loop) {}

  // Calls `done` within Kubernetes' default probe timeout of one second, with `phase` as it is then.
  void Check(const Phase& phase, node::Node& node, std::function<void(const FailedChecks& failed)> done);
  // For the status page, which cannot wait: uses the last read, and starts one for the next call. None: no check fails
  // so far, but no read has ended recently.
  [[nodiscard]] std::optional<FailedChecks> LastCheck(Phase phase, node::Node& node);

 private:
  // Sets `read_at_` and `read_error_`, and calls `done`.
  void Read(node::Node& node, std::function<void()> done);

  io::EventLoop& loop_;
  const io::Clock& clock_;
  node::Timer timer_;
  bool is_reading_for_page_ = false;
  std::optional<Instant> read_at_;
  std::string read_error_;  // empty: it succeeded
};

}  // namespace metasrv::server
