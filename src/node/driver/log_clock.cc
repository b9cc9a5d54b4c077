#include "node/driver/log_clock.h"

#include <algorithm>

namespace metasrv::node {
namespace {

// Log time that is ahead of the wall clock goes slower by this part, so that the two meet again: clients may also name
// the moment at which a record expires, and they go by the wall clock.
constexpr std::int64_t kSlowerByPart = 20;

}  // namespace

LogClock::LogClock(const io::Clock& clock, std::uint64_t newest)
    : clock_(clock), newest_(newest), newest_at_(clock.Now()) {}

std::uint64_t LogClock::Expected() const {
  const Duration passed = clock_.Now() - newest_at_;
  const auto millis = static_cast<std::uint64_t>((passed - passed / kSlowerByPart).millis());
  return newest_ > UINT64_MAX - millis ? UINT64_MAX : newest_ + millis;  // a backup may hold any time
}

void LogClock::Note(std::uint64_t time) {
  // Entries that follow this very clock must not set it: each would cost the delay until it is noted, and a part of a
  // millisecond.
  if (time <= Expected()) return;
  newest_ = time;
  newest_at_ = clock_.Now();
}

WallMillis LogClock::Now() const { return std::max(clock_.WallNow(), WallMillis(Expected())); }

}  // namespace metasrv::node
