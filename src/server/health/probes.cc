#include "server/health/probes.h"
#include "server/health/poller.h"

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
constexpr std::uint64_t kPollsPerSizeCheck = 5;

pb::ReadOutcome OutcomeOf(node::ReadStatus status) {
  switch (status) {
    case node::ReadStatus::kReady: break;
    case node::ReadStatus::kNoLeader: return pb::READ_UNCONFIRMED;
    case node::ReadStatus::kBehind: return pb::READ_TIMED_OUT;
    case node::ReadStatus::kBusy: return pb::READ_BUSY;
    case node::ReadStatus::kStopped: return pb::READ_STOPPED;
  }
  return pb::READ_SERVED;
}

}  // namespace

void ReadProbe::Start(node::Node& node) {
  read_at_ = clock_.Now();
  outcome_ = pb::READ_SERVED;
  Schedule(node, Duration());
}

void ReadProbe::Schedule(node::Node& node, Duration pause) {
  if (!node.stopped()) timer_.Set(clock_.Now() + pause, [this, &node] { Read(node, [] {}); });
}

void ReadProbe::Read(node::Node& node, std::function<void()> done) {
  const auto end = [this, waiting = std::make_shared<std::function<void()>>(std::move(done))](pb::ReadOutcome outcome) {
    if (!*waiting) return;
    read_at_ = clock_.Now();
    outcome_ = outcome;
    on_outcome_();
    std::exchange(*waiting, nullptr)();
  };
  const io::TimerId timeout = loop_.RunAt(clock_.Now() + kReadTimeout, [end] { end(pb::READ_TIMED_OUT); });
  node.Read([this, &node, end, timeout](const node::ReadResult& result) {
    loop_.Cancel(timeout);
    // After a failed read, the first successful one is followed by another at once, whose heartbeat round tells the
    // leader that this node has recovered.
    const Duration pause = outcome_ == pb::READ_SERVED ? kReadInterval : Duration();
    end(OutcomeOf(result.status));
    Schedule(node, result.status == node::ReadStatus::kReady ? pause : kReadRetry);
  });
}

pb::ReadOutcome ReadProbe::outcome() const {
  const bool has_aged = outcome_ == pb::READ_SERVED && clock_.Now() - read_at_ > kReadValidity;
  return has_aged ? pb::READ_UNKNOWN : outcome_;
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

void SizeProbe::Check(const stores::StateStore& state, io::Executor& executor) {
  if (polls_++ % kPollsPerSizeCheck != 0 || std::exchange(is_running_, true)) return;
  io::Offload(
      executor, [&state] { return state.FileStats(); }, lifetime_.Guard([this](const stores::StateFileStats& stats) {
        is_running_ = false;
        bytes_ = stats.data_bytes + stats.index_bytes;
      }));
}

void JoinProbe::Check(node::Node& node, const report::Members& members) {
  const auto own = std::ranges::find(members, node.id().value(), &pb::Member::id);
  if (own == members.end() || own->report().starting()) return;
  for (const Endpoint& address : join_) {
    const auto member = std::ranges::find(members, ToString(address), &pb::Member::address);
    has_found_own_cluster_ |= member != members.end() && member != own;
  }
  has_leader_ = node.leader().has_value();
  if (IsSettled()) return foreign_.reset();
  for (const Endpoint& address : join_) {
    node.AskAt(address, [this, id = own->id(), cluster = own->report().cluster()](const node::MemberAnswer& answer) {
      const pb::Member other = MembersOf({answer}).front();
      if (other.report().voters().empty() || other.report().membership() != pb::MEMBERSHIP_MEMBER) return;
      const bool is_same = other.report().cluster() == cluster;
      if (!is_same) foreign_ = other.address();
      if (is_same && foreign_ == other.address()) foreign_.reset();
      has_found_own_cluster_ |= is_same && other.id() != id;
    });
  }
}

}  // namespace metasrv::server
