#include "node/fitness/leadership_transfer.h"
#include "node/background_budget.h"

#include <algorithm>
#include <utility>

namespace metasrv::node {
namespace {

// While a node leaves it looks this often whether everything is answered.
constexpr Duration kLook = Duration::Millis(10);

// In election timeouts.
constexpr std::int64_t kLastingDifference = 2;
constexpr std::int64_t kHangUnderLoad = 3;
// In units of disk_hand_over_pause.
constexpr std::int64_t kFirstProbation = 12;
constexpr std::uint32_t kDoublingsMax = 6;

Duration Doubled(Duration first, std::uint32_t times) {
  return first * (std::int64_t{1} << std::min(times, kDoublingsMax));
}

// The next id after `id`, wrapping around. Requires: `ids` is not empty.
NodeId Following(const NodeSet& ids, NodeId id) {
  const auto next = std::ranges::upper_bound(ids, id);
  return next == ids.end() ? ids.front() : *next;
}

}  // namespace

LeadershipTransfer::LeadershipTransfer(Context& context, RaftDriver& driver,
                                       std::function<std::size_t()> pending_writes)
    : context_(context),
      driver_(driver),
      pending_writes_(std::move(pending_writes)),
      timer_(context.env.loop),
      way_timer_(context.env.loop) {}

void LeadershipTransfer::Start(HandOverReason reason, std::optional<NodeId> to) {
  context_.Emit({TraceKind::kHandOver, static_cast<std::uint64_t>(reason), 0, {}});
  reason_ = reason;
  transfer_ = driver_.NextRequestId();
  // A leader that has stayed fast well beyond its probation shows that the last transfer has helped.
  const std::uint32_t futile = context_.Now() < streak_at_ + Probation() * 2 ? streak_ : 0;
  driver_.Feed(TransferLeadership{*transfer_, to, reason == HandOverReason::kSlowDisk ? futile + 1 : 0});
}

TransferReply LeadershipTransfer::Trigger(std::optional<NodeId> to) {
  const RaftStatus raft = driver_.raft().status();
  TransferReply reply{TransferStatus::kStarted, context_.id(), std::nullopt, raft.leader, raft.membership.Voters()};
  if (!driver_.leads()) {
    reply.status = TransferStatus::kNotLeader;
    return reply;
  }
  const NodeSet& candidates = raft.membership.configs.back();
  NodeSet able = candidates;
  std::erase_if(able,
                [this](NodeId id) { return !driver_.raft().AbilitiesOf(id).CanLeadDespite(Limitation::kDiskSlow); });
  if (!to) to = Following(able.empty() ? candidates : able, context_.id());
  reply.to = to;
  if (!Contains(candidates, *to)) {
    reply.status = TransferStatus::kNotVoter;
  } else if (*to != context_.id() && driver_.view().successor && driver_.view().successor != to) {
    reply.status = TransferStatus::kInProgress;
  } else if (*to != context_.id() && !driver_.view().successor) {
    Start(HandOverReason::kOperator, to);
  }
  return reply;
}

void LeadershipTransfer::Leave(std::function<void()> done) {
  if (driver_.stopped() || !driver_.leads()) return done();
  left_ = std::move(done);
  nobody_takes_over_ = false;
  leave_deadline_ = context_.Now() + context_.options.raft.election_timeout_min * 2;
  LeaveStep();
}

void LeadershipTransfer::LeaveStep() {
  const Instant now = context_.Now();
  const RaftView view = driver_.view();
  if (view.leads) {
    lingers_until_.reset();
    if (now >= leave_deadline_ || nobody_takes_over_) return FinishLeaving();
    if (!transfer_ && !view.successor) Start(HandOverReason::kStopping, std::nullopt);
  } else if (view.leader && !lingers_until_) {
    // By then everybody else has heard from the new leader and asks it.
    lingers_until_ = now + context_.options.raft.heartbeat_interval;
  }
  const bool answered = lingers_until_ && now >= *lingers_until_ && pending_writes_() == 0;
  if (answered || now >= leave_deadline_) return FinishLeaving();
  timer_.Set(now + kLook, [this] { LeaveStep(); });
}

void LeadershipTransfer::FinishLeaving() {
  timer_.Cancel();
  if (auto left = std::exchange(left_, nullptr)) left();
}

void LeadershipTransfer::OnLowSpace() {
  if (!driver_.leads()) return;
  if (const auto to = driver_.raft().SuccessorWithSpace()) Yield(HandOverReason::kLowSpace, *to);
}

std::optional<NodeId> LeadershipTransfer::FindFaster() {
  const auto faster = driver_.leads() ? driver_.raft().FasterSuccessor() : std::nullopt;
  if (!faster) slower_since_.reset();
  if (faster && !slower_since_ && !MayBeSlowFromLeading()) slower_since_ = context_.Now();
  return faster;
}

// Only a slow write ends the leadership, because the median lags behind a disk that has recovered.
void LeadershipTransfer::OnLogWritten() {
  const std::optional<NodeId> faster = FindFaster();
  if (!slower_since_ ||
      context_.Now() - *slower_since_ < context_.options.raft.election_timeout_min * kLastingDifference)
    return;
  const io::SyncLatency latency = context_.env.log_store.sync_latency();
  if (latency.last * 2 >= latency.median && !MayBeSlowFromLeading()) Yield(HandOverReason::kSlowDisk, *faster);
}

void LeadershipTransfer::OnLogWaited(Duration waited) {
  const std::optional<NodeId> faster = FindFaster();
  const Duration hang = context_.options.raft.election_timeout_min * (MayBeSlowFromLeading() ? kHangUnderLoad : 1);
  if (faster && waited >= hang) Yield(HandOverReason::kSlowDisk, *faster);
}

void LeadershipTransfer::OnTimeoutNow(const TimeoutNow& order) {
  if (order.term != driver_.view().term) return;
  streak_ = order.streak;
  streak_at_ = context_.Now();
}

Duration LeadershipTransfer::Probation() const {
  return streak_ == 0 ? Duration() : Doubled(context_.options.disk_hand_over_pause * kFirstProbation, streak_ - 1);
}

bool LeadershipTransfer::MayBeSlowFromLeading() const {
  const Instant now = context_.Now();
  return now < streak_at_ + Probation() ||
         context_.budget->HadBulkWork(now - context_.options.raft.election_timeout_min);
}

// A transfer that times out holds up all writes, so the pause doubles after each.
void LeadershipTransfer::Yield(HandOverReason reason, NodeId to) {
  const Instant now = context_.Now();
  if (driver_.view().successor || left_) return;
  if (yielded_at_ && now < *yielded_at_ + Doubled(context_.options.disk_hand_over_pause, timeouts_)) return;
  // Raft has chosen `to` by the time of its last step.
  driver_.Feed(Tick{});
  if (!driver_.leads() || !driver_.raft().AbilitiesOf(to).CanLeadDespite(Limitation::kLowSpace)) return;
  yielded_at_ = now;
  Start(reason, to);
}

void LeadershipTransfer::MakeWay(std::function<void()> done) {
  if (!driver_.leads()) return done();
  made_way_ = std::move(done);
  way_timer_.Set(context_.Now() + context_.options.raft.election_timeout_min, [this] { FinishMakingWay(); });
  if (!driver_.view().successor) Start(HandOverReason::kFullDisk, std::nullopt);
}

void LeadershipTransfer::FinishMakingWay() {
  way_timer_.Cancel();
  if (auto done = std::exchange(made_way_, nullptr)) done();
}

void LeadershipTransfer::OnTransferDone(const TransferDone& done) {
  if (done.id != transfer_) return;
  transfer_.reset();
  nobody_takes_over_ = done.result == TransferResult::kNoTarget;
  if (nobody_takes_over_) way_timer_.Set(context_.Now(), [this] { FinishMakingWay(); });
  if (!done.to) return;
  timeouts_ = done.result == TransferResult::kTimedOut ? timeouts_ + 1 : 0;
  context_.Info("hand-over of leadership to node " + std::to_string(done.to->value()) + ": " + ToString(done.result));
}

void LeadershipTransfer::OnQuiet() {
  if (made_way_ && !driver_.leads()) way_timer_.Set(context_.Now(), [this] { FinishMakingWay(); });
  if (left_ && !lingers_until_) timer_.Set(context_.Now(), [this] { LeaveStep(); });
}

void LeadershipTransfer::Stop() {
  way_timer_.Cancel();
  made_way_ = nullptr;
  FinishLeaving();
}

}  // namespace metasrv::node
