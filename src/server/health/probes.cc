#include "server/health/probes.h"

#include <algorithm>
#include <memory>

namespace metasrv::server {
namespace {

constexpr Duration kReadTimeout = Duration::Millis(750);  // the message in ReadErrorText quotes this value
constexpr Duration kReadInterval = Duration::Seconds(2);
constexpr Duration kReadRetry = Duration::Millis(100);
constexpr Duration kReadValidity = Duration::Seconds(5);
// A file check counts as hanging after this many polls, which is one minute.
constexpr int kFileChecksOverdueMax = 30;

ReadOutcome OutcomeOf(node::ReadStatus status) {
  switch (status) {
    case node::ReadStatus::kReady: break;
    case node::ReadStatus::kNoLeader: return ReadOutcome::kUnconfirmed;
    case node::ReadStatus::kBehind: return ReadOutcome::kTimedOut;
    case node::ReadStatus::kBusy: return ReadOutcome::kBusy;
    case node::ReadStatus::kStopped: return ReadOutcome::kStopped;
  }
  return ReadOutcome::kServed;
}

}  // namespace

void ReadProbe::Start(node::Node& node) {
  read_at_ = clock_.Now();
  outcome_ = ReadOutcome::kServed;
  Schedule(node, Duration());
}

void ReadProbe::Schedule(node::Node& node, Duration pause) {
  if (!node.stopped()) timer_.Set(clock_.Now() + pause, [this, &node] { Read(node, [] {}); });
}

void ReadProbe::Read(node::Node& node, std::function<void()> done) {
  const auto end = [this, waiting = std::make_shared<std::function<void()>>(std::move(done))](ReadOutcome outcome) {
    if (!*waiting) return;
    read_at_ = clock_.Now();
    outcome_ = outcome;
    on_outcome_();
    std::exchange(*waiting, nullptr)();
  };
  const io::TimerId timeout = loop_.RunAt(clock_.Now() + kReadTimeout, [end] { end(ReadOutcome::kTimedOut); });
  node.Read([this, &node, end, timeout](const node::ReadResult& result) {
    loop_.Cancel(timeout);
    // After a failed read, the first successful one is followed by another at once, whose heartbeat round tells the
    // leader that this node has recovered.
    const Duration pause = outcome_ == ReadOutcome::kServed ? kReadInterval : Duration();
    end(OutcomeOf(result.status));
    Schedule(node, result.status == node::ReadStatus::kReady ? pause : kReadRetry);
  });
}

ReadOutcome ReadProbe::outcome() const {
  const bool has_aged = outcome_ == ReadOutcome::kServed && clock_.Now() - read_at_ > kReadValidity;
  return has_aged ? ReadOutcome::kUnknown : outcome_;
}

void FileProbe::Check(stores::NodeStores& stores, io::EventLoop& loop) {
  if (overdue_ == kFileChecksOverdueMax) error_ = "the check of its files hangs";
  if (overdue_++ > 0) return;
  auto on_checked = lifetime_.Guard([this](const io::Result<void>& checked) {
    overdue_ = 0;
    error_ = checked ? std::nullopt : std::optional(checked.error().detail);
  });
  stores.CheckFiles(
      [&loop, on_checked](const io::Result<void>& checked) { loop.Post(std::bind_front(on_checked, checked)); });
}

void JoinProbe::Check(node::Node& node, const std::vector<HealthReport>& members) {
  const auto own = std::ranges::find(members, node.id().value(), &HealthReport::id);
  if (own == members.end() || own->starting) return;
  for (const Endpoint& address : join_) {
    const auto member = std::ranges::find(members, ToString(address), &HealthReport::address);
    has_found_own_cluster_ |= member != members.end() && member != own;
  }
  has_leader_ = node.leader().has_value();
  if (IsSettled()) return foreign_.reset();
  for (const Endpoint& address : join_) {
    node.AskAt(address,
               [this, id = own->id, cluster = own->cluster, voters = own->voters](const node::MemberReport& answer) {
                 const HealthReport other = ReportsOf({answer}).front();
                 if (other.voters.empty() || other.membership_state != MembershipState::kMember) return;
                 // An imported cluster may have no id yet, in which case the voters are compared instead.
                 const bool is_same = cluster != ClusterId() && other.cluster != ClusterId() ? other.cluster == cluster
                                                                                             : other.voters == voters;
                 if (!is_same) foreign_ = other.address;
                 if (is_same && foreign_ == other.address) foreign_.reset();
                 has_found_own_cluster_ |= is_same && other.id != id;
               });
  }
}

}  // namespace metasrv::server
