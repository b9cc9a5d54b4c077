#include "server/health/poller.h"

#include <algorithm>
#include <utility>

namespace metasrv::server {
namespace {

constexpr int kMissedRounds = 3;

}  // namespace

void Poller::Start(node::Node& node) {
  timer_.Set(clock_.Now() + kInterval, [this, &node] { Poll(node); });
}

void Poller::Poll(node::Node& node) {
  if (node.stopped()) return;
  Start(node);
  if (!node.raft().membership().Contains(node.id())) return OnAnswers({});
  node.AskMembers(node::ReportDetail::kBrief,
                  [this](std::vector<node::MemberReport> answers) { OnAnswers(std::move(answers)); });
}

void Poller::OnAnswers(std::vector<node::MemberReport> answers) {
  answers_ = std::move(answers);
  auto earlier = std::exchange(missed_, {});
  for (const node::MemberReport& answer : answers_) {
    if (!answer.report) missed_[answer.id] = std::min(earlier[answer.id] + 1, kMissedRounds);
  }
}

std::set<std::uint64_t> Poller::Unreachable() const {
  std::set<std::uint64_t> members;
  for (const auto& [id, rounds] : missed_) {
    if (rounds == kMissedRounds) members.insert(id.value());
  }
  return members;
}

}  // namespace metasrv::server
