#include "node/background_budget.h"

#include <algorithm>

namespace metasrv::node {
namespace {

// The elapsed time that a job must allow for each unit of CPU time. A price of 20 limits it to a twentieth of a core.
constexpr std::int64_t kLowPriorityPrice = 20;
constexpr std::int64_t kBackupPrice = 4;
constexpr std::int64_t kHighPriorityPrice = 2;
// The write rate is measured over at least this many times busy_write_gap.
constexpr std::int64_t kGapsMeasured = 20;

}  // namespace

Instant BackgroundBudget::Charge(Priority priority, Duration cpu_time, Instant now) {
  if (const Duration span = now - measured_at_; span >= busy_write_gap_ * kGapsMeasured) {
    is_busy_ = busy_write_gap_ * std::exchange(writes_, 0) >= span;
    measured_at_ = now;
  }
  if (priority == Priority::kHigh) bulk_until_ = now;
  if (!is_busy_) return now;
  const auto pay = [&](Instant& paid_at, std::int64_t price) {
    paid_at = std::max(paid_at, now - cpu_time) + cpu_time * price;
    return paid_at;
  };
  if (priority == Priority::kLow) return pay(low_paid_at_, kLowPriorityPrice);
  const bool is_high = priority == Priority::kHigh;
  const std::int64_t price = is_high ? kHighPriorityPrice : kBackupPrice;
  pay(low_paid_at_, price);
  return pay(is_high ? high_paid_at_ : backup_paid_at_, price);
}

void PacedExecutor::Run(io::Closure work, io::Closure then) {
  auto measure = [&clock = clock_, work = std::move(work)]() mutable {
    const Duration before = clock.ThreadCpuTime();
    work();
    return clock.ThreadCpuTime() - before;
  };
  auto token = priority_ == BackgroundBudget::Priority::kHigh ? budget_->bulk_token() : nullptr;
  auto delay = [this, token = std::move(token), then = std::move(then)](Duration cpu_time) mutable {
    DelayContinuation(cpu_time, std::move(then));
  };
  io::Offload(thread_, std::move(measure), lifetime_.Guard(std::move(delay)));
}

void PacedExecutor::DelayContinuation(Duration cpu_time, io::Closure then) {
  const Instant now = clock_.Now();
  const Instant until = budget_->Charge(priority_, cpu_time, now);
  if (delayed_.empty() && until <= now) return then();
  if (delayed_.empty()) timer_.Set(until, [this] { Resume(); });
  delayed_.emplace_back(until, std::move(then));
}

void PacedExecutor::Resume() {
  io::Closure then = std::move(delayed_.front().second);
  delayed_.pop_front();
  if (!delayed_.empty()) timer_.Set(delayed_.front().first, [this] { Resume(); });
  then();
}

}  // namespace metasrv::node
