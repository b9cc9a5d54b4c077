#include "node/driver/log_clock.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "consensus/quorum.h"

namespace metasrv::node {
namespace {

// Log time that is ahead of the wall clock goes slower by this part, so that the two meet again: clients may also name
// the moment at which a record expires, and they go by the wall clock.
constexpr std::int64_t kSlowerByPart = 20;

// Clocks that differ by no more than this agree.
constexpr Duration kAgreement = Duration::Seconds(1);

// Saturates, because a backup may hold any time.
std::uint64_t After(std::uint64_t millis, Duration passed) {
  return millis + std::min(static_cast<std::uint64_t>(passed.millis()), UINT64_MAX - millis);
}

}  // namespace

LogClock::LogClock(NodeId self, const io::Clock& clock, std::uint64_t newest)
    : self_(self), clock_(clock), newest_{newest, clock.Now()} {}

std::uint64_t LogClock::Expected() const {
  const Duration passed = clock_.Now() - newest_.at;
  return After(newest_.millis, passed - passed / kSlowerByPart);
}

void LogClock::Note(std::uint64_t time) {
  // Entries that follow this very clock must not set it: each would cost the delay until it is noted, and a part of a
  // millisecond.
  if (time > Expected()) newest_ = {time, clock_.Now()};
}

void LogClock::NoteWallClock(NodeId peer, WallMillis wall) { peers_[peer] = {wall.value(), clock_.Now()}; }

std::uint64_t LogClock::MajorityTime(const Membership& membership, std::uint64_t own) const {
  const NodeSet voters = membership.Voters();
  const Instant now = clock_.Now();
  std::vector<std::uint64_t> times;
  times.reserve(voters.size());
  for (const NodeId voter : voters) {
    if (voter == self_) times.push_back(own);
    const auto peer = peers_.find(voter);
    if (peer != peers_.end()) times.push_back(After(peer->second.millis, now - peer->second.at));
  }
  if (times.empty()) return own;
  std::ranges::sort(times, std::greater());
  return times[std::min(MajorityOf(voters.size()), times.size()) - 1];
}

WallMillis LogClock::Now(const Membership& membership) const {
  const std::uint64_t own = clock_.WallNow().value();
  const std::uint64_t majority = MajorityTime(membership, own);
  // A clock that keeps step with the log has not leapt, so one voter of two cannot slow log time down.
  const std::uint64_t steady = After(newest_.millis, clock_.Now() - newest_.at);
  const bool is_supported = own <= After(std::max(majority, steady), kAgreement) && majority <= After(own, kAgreement);
  return WallMillis(std::max(is_supported ? own : majority, Expected()));
}

}  // namespace metasrv::node
