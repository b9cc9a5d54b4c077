#include "io/sim/sim_executor.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace metasrv::io {
namespace {

constexpr DrawKind kJobDuration("aside.took");
constexpr DrawKind kIsSlow("aside.is_slow");
constexpr std::uint32_t kSlowPpm = 50'000;
constexpr Duration kJobDurationMax = Duration::Millis(3);
// A slow job takes long enough for other events to change the node's state meanwhile.
constexpr Duration kSlowJobDurationMax = Duration::Millis(200);

}  // namespace

void SimExecutor::Run(Closure work, Closure then) {
  const Instant begin = std::max(busy_until_, world_.now());
  Draws& draws = world_.draws();
  const bool is_slow = draws.Chance(kIsSlow, owner_.node, kSlowPpm);
  const Duration longest = is_slow ? kSlowJobDurationMax : kJobDurationMax;
  busy_until_ = begin + on_job_() +
                Duration::Micros(static_cast<std::int64_t>(
                    draws.Between(kJobDuration, owner_.node, 1, static_cast<std::uint64_t>(longest.micros()))));
  if (is_slow) slow_jobs_.push_back({begin, busy_until_});
  const auto done_at = std::make_shared<Instant>();
  world_.At(begin, owner_, EventKind::kTask, 0, [this, done_at, work = std::move(work)]() mutable {
    *done_at = world_.now() + world_.RunJob(std::move(work));
    busy_until_ = std::max(busy_until_, *done_at);
  });
  world_.At(busy_until_, owner_, EventKind::kTask, 0, [this, done_at, then = std::move(then)]() mutable {
    if (world_.now() >= *done_at) return then();
    world_.At(*done_at, owner_, EventKind::kTask, 0, std::move(then));  // the job has blocked (World::Block)
  });
}

}  // namespace metasrv::io
