#include "io/sim/sim_aside.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace metasrv::io {
namespace {

constexpr DrawKind kTook("aside.took");
constexpr DrawKind kIsSlow("aside.is_slow");
constexpr std::uint32_t kSlowPpm = 50'000;
constexpr Duration kLongest = Duration::Millis(3);
// So that the node goes through something else meanwhile.
constexpr Duration kLongestSlow = Duration::Millis(200);

}  // namespace

void SimAside::Run(Task work, Task then) {
  const Instant begin = std::max(free_at_, world_.now());
  Draws& draws = world_.draws();
  const Duration longest = draws.Chance(kIsSlow, owner_.node, kSlowPpm) ? kLongestSlow : kLongest;
  free_at_ = begin + on_job_() +
             Duration::Micros(static_cast<std::int64_t>(
                 draws.Between(kTook, owner_.node, 1, static_cast<std::uint64_t>(longest.micros()))));
  const auto done_at = std::make_shared<Instant>();
  world_.At(begin, owner_, EventKind::kTask, 0, [this, done_at, work = std::move(work)]() mutable {
    *done_at = world_.now() + world_.RunJob(std::move(work));
    free_at_ = std::max(free_at_, *done_at);
  });
  world_.At(free_at_, owner_, EventKind::kTask, 0, [this, done_at, then = std::move(then)]() mutable {
    if (world_.now() >= *done_at) return then();
    world_.At(*done_at, owner_, EventKind::kTask, 0, std::move(then));  // the work has blocked
  });
}

}  // namespace metasrv::io
