#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "node/context.h"
#include "server/health/report.h"

namespace metasrv::server {

// Asks every member for its report, again and again. That also keeps a connection to each, which an election then
// finds open. Lives on the loop.
class Poller {
 public:
  static constexpr Duration kInterval = Duration::Seconds(2);

  // The references outlive this.
  Poller(io::EventLoop& loop, const io::Clock& clock, std::function<void()> on_round)
      : clock_(clock), on_round_(std::move(on_round)), timer_(loop) {}

  // `node` outlives the loop's run.
  void Start(node::Node& node);

  // Of the last round; empty before the first, and while the node is no member.
  [[nodiscard]] const std::vector<HealthReport>& reports() const { return reports_; }
  // The members that have missed several rounds in a row.
  [[nodiscard]] std::set<std::uint64_t> Unreachable() const;
  // For each member that has missed the last round, the time since the first round that it missed.
  [[nodiscard]] std::map<NodeId, Duration> Silences() const;

 private:
  struct Silence {
    Instant since;
    int rounds = 0;
  };

  void Poll(node::Node& node);
  void OnAnswers(const std::vector<node::MemberReport>& answers);

  const io::Clock& clock_;
  const std::function<void()> on_round_;
  node::Timer timer_;
  std::vector<HealthReport> reports_;
  std::map<NodeId, Silence> silent_;
};

}  // namespace metasrv::server
