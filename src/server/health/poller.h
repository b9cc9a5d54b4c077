#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "node/context.h"

namespace metasrv::server {

// Asks every member for its report, again and again. That also keeps a connection to each, which an election then
// finds open. Lives on the loop.
class Poller {
 public:
  static constexpr Duration kInterval = Duration::Seconds(2);

  // Both outlive this.
  Poller(io::EventLoop& loop, const io::Clock& clock) : clock_(clock), timer_(loop) {}

  // `node` outlives the loop's run.
  void Start(node::Node& node);

  // Of the last round; empty before the first, and while the node is no member.
  [[nodiscard]] const std::vector<node::MemberReport>& answers() const { return answers_; }
  // The members that have missed several rounds in a row.
  [[nodiscard]] std::set<std::uint64_t> Unreachable() const;

 private:
  void Poll(node::Node& node);
  void OnAnswers(std::vector<node::MemberReport> answers);

  const io::Clock& clock_;
  node::Timer timer_;
  std::vector<node::MemberReport> answers_;
  std::map<NodeId, int> missed_;
};

}  // namespace metasrv::server
