#pragma once

#include <functional>

#include "common/prng.h"
#include "node/context.h"
#include "server/health/health.h"
#include "server/platform.h"

namespace metasrv::server {

// Delays a graceful stop while the other voters need this node for their quorum. The node serves meanwhile.
class StopGuard {
 public:
  // Calls `stop` once, after `wait_max` at the latest. The referenced objects outlive this object.
  StopGuard(Platform& platform, node::Node& node, Health& health, Duration wait_max, std::function<void()> stop);

 private:
  void PollMembers();
  void OnReports(const report::Members& members);

  Platform& platform_;
  node::Node& node_;
  Health& health_;
  const Instant deadline_;
  const std::function<void()> stop_;
  Prng random_;
  int useless_rounds_ = 0;  // consecutive rounds with StopVerdict::kWaitingCannotHelp
  bool has_warned_ = false;
  node::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::server
