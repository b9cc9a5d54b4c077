#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "node/context.h"
#include "report/member.h"

namespace metasrv::server {

// Parses the answers to Node::AskMembers. A member whose answer is no report counts as silent.
[[nodiscard]] report::Members MembersOf(const std::vector<node::MemberAnswer>& answers);

// Periodically asks every member for its health report. The polls also keep a connection to each member open, so that
// an election does not have to wait for one. Lives on the loop.
class Poller {
 public:
  static constexpr Duration kInterval = Duration::Seconds(2);

  // `loop` and `clock` outlive this object. `on_round` is called after each round of polls.
  Poller(io::EventLoop& loop, const io::Clock& clock, std::function<void()> on_round)
      : clock_(clock), on_round_(std::move(on_round)), timer_(loop) {}

  // Schedules the next round. `node` must exist for as long as the loop runs.
  void Start(node::Node& node);

  // Returns the members as of the last round. There are none before the first round, and while this node is not a
  // member.
  [[nodiscard]] const report::Members& members() const { return members_; }
  // Returns the members that have missed several rounds in a row.
  [[nodiscard]] std::set<std::uint64_t> Unreachable() const;
  // Returns, for each member that has missed the last round, the time since the first round that it missed.
  [[nodiscard]] std::map<NodeId, Duration> Silences() const;

 private:
  // A run of consecutive rounds that one member has not answered.
  struct MissedPolls {
    Instant since;
    int rounds = 0;
  };

  void Poll(node::Node& node);
  void OnAnswers(const std::vector<node::MemberAnswer>& answers);

  const io::Clock& clock_;
  const std::function<void()> on_round_;
  node::Timer timer_;
  report::Members members_;
  std::map<NodeId, MissedPolls> silent_;
};

}  // namespace metasrv::server
