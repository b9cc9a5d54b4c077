#include "node/fitness/disk_watch.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/units.h"
#include "node/describe.h"

namespace metasrv::node {
namespace {

// Weight of a new sample in the average: 1 / kWeight.
constexpr std::int64_t kWeight = 8;

}  // namespace

DiskWatch::DiskWatch(Context& context, RaftDriver& driver, LeadershipTransfer& transfer)
    : context_(context), driver_(driver), transfer_(transfer), timer_(context.env.loop) {}

void DiskWatch::OnIssued() {
  const Instant now = context_.Now();
  if (outstanding_.empty()) waited_ = Duration();
  outstanding_.push_back(now);
  if (timer_runs_) return;
  timer_runs_ = true;
  looked_at_ = now;
  timer_.Set(now + Pause(), [this] { Look(); });
}

void DiskWatch::OnDone() {
  CHECK(!outstanding_.empty());
  AddSample(context_.Now() - outstanding_.front());
  outstanding_.pop_front();
  waited_ = Duration();
  Refresh();
  transfer_.OnLogWritten();
}

// One write that hung for long must not count for more than a few that were slow.
void DiskWatch::AddSample(Duration latency) {
  average_ = average_ + (std::min(latency, SlowAfter() * 2) - average_) / kWeight;
}

void DiskWatch::Look() {
  const Instant now = context_.Now();
  if (outstanding_.empty()) {
    AddSample(Duration());
  } else {
    const Duration step = now - std::max(looked_at_, outstanding_.front());
    waited_ = waited_ + std::min(step, Pause() * 2);
  }
  looked_at_ = now;
  timer_runs_ = !outstanding_.empty() || level_ != DiskLevel::kOk || sync_latency_ > Duration();
  if (timer_runs_) timer_.Set(now + Pause(), [this] { Look(); });
  if (waited_ >= context_.options.disk_exit_after && !IsNeededForReads()) {
    context_.Emit({TraceKind::kDiskGivenUp, static_cast<std::uint64_t>(waited_.millis()), 0, {}});
    return driver_.Fail({ExitReason::kDiskStalled,
                         "the disk of the log has not completed a write for " + UpstreamDurationText(waited_.millis()) +
                             "; the node ends, so that it can be started again once the disk works"});
  }
  Refresh();
  transfer_.OnLogWaited(waited_);
}

// A leader that is still in office has no successor. If it has committed nothing beyond this follower's disk, it lacks
// a quorum of working disks, and may need this follower to confirm its reads.
bool DiskWatch::IsNeededForReads() const {
  const Raft& raft = driver_.raft();
  return raft.leads() || (raft.LeaderIsFresh() && raft.commit_end() <= raft.durable_end());
}

DiskLevel DiskWatch::Judge() const {
  if (waited_ >= context_.options.disk_step_down_after) return DiskLevel::kStalled;
  const Duration good = level_ == DiskLevel::kOk ? SlowAfter() : SlowAfter() / 2;
  return waited_ >= SlowAfter() || average_ >= good ? DiskLevel::kSlow : DiskLevel::kOk;
}

void DiskWatch::Refresh() {
  const DiskLevel level = Judge();
  const Duration hang = waited_ >= SlowAfter() ? waited_ : Duration();
  // Rounded up to milliseconds, so that a fast disk causes no step.
  const std::int64_t micros = std::max(context_.env.log_store.sync_latency().median, hang).micros();
  const Duration latency = Duration::Millis((micros + 999) / 1000);
  if (level == level_ && latency == sync_latency_) return;
  level_ = level;
  sync_latency_ = latency;
  driver_.Feed(DiskHealth{level, latency});
}

void DiskWatch::Stop() {
  timer_.Cancel();
  outstanding_.clear();
}

}  // namespace metasrv::node
