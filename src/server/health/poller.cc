#include "server/health/poller.h"
#include "report/json.h"

#include <algorithm>
#include <utility>

namespace metasrv::server {
namespace {

constexpr int kMissedRounds = 3;

}  // namespace

report::Members MembersOf(const std::vector<node::MemberAnswer>& answers) {
  report::Members members;
  for (const node::MemberAnswer& answer : answers) {
    pb::Member& member = members.emplace_back();
    member.set_id(answer.id.value());
    member.set_address(answer.address);
    member.set_runs_upstream(answer.runs_upstream);
    if (answer.report && report::ParseJson(*answer.report, *member.mutable_report())) continue;
    member.clear_report();
    member.set_silence(answer.report ? "its report cannot be read" : answer.report.error());
  }
  return members;
}

void Poller::Start(node::Node& node) {
  timer_.Set(clock_.Now() + kInterval, [this, &node] { Poll(node); });
}

void Poller::Poll(node::Node& node) {
  if (node.stopped()) return;
  Start(node);
  if (!node.raft().membership().Contains(node.id())) return OnAnswers({});
  node.AskMembers(node::ReportDetail::kBrief, [this](const auto& answers) { OnAnswers(answers); });
}

void Poller::OnAnswers(const std::vector<node::MemberAnswer>& answers) {
  members_ = MembersOf(answers);
  auto earlier = std::exchange(silent_, {});
  for (const node::MemberAnswer& answer : answers) {
    if (answer.report) continue;
    const MissedPolls& before = earlier.try_emplace(answer.id, MissedPolls{clock_.Now()}).first->second;
    silent_[answer.id] = {before.since, std::min(before.rounds + 1, kMissedRounds)};
  }
  on_round_();
}

std::set<std::uint64_t> Poller::Unreachable() const {
  std::set<std::uint64_t> members;
  for (const auto& [id, missed] : silent_) {
    if (missed.rounds == kMissedRounds) members.insert(id.value());
  }
  return members;
}

std::map<NodeId, Duration> Poller::Silences() const {
  std::map<NodeId, Duration> silences;
  for (const auto& [id, missed] : silent_) silences[id] = clock_.Now() - missed.since;
  return silences;
}

}  // namespace metasrv::server
