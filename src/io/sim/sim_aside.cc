#include "io/sim/sim_aside.h"

#include <algorithm>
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
  free_at_ = begin + Duration::Micros(static_cast<std::int64_t>(
                         draws.Between(kTook, owner_.node, 1, static_cast<std::uint64_t>(longest.micros()))));
  world_.At(begin, owner_, EventKind::kTask, 0,
            [&world = world_, work = std::move(work)]() mutable { world.OffLoop(work); });
  world_.At(free_at_, owner_, EventKind::kTask, 0, std::move(then));
}

}  // namespace metasrv::io
