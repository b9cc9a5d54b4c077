#include "node/driver/log_clock.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "consensus/quorum.h"

namespace metasrv::node {
namespace {

constexpr std::uint64_t kSteady = LogClock::kSlewPart;
constexpr __uint128_t kMillisecond = __uint128_t{1000} * kSteady;

// Clocks that differ by no more than this agree.
constexpr __uint128_t kAgreement = 1000 * kMillisecond;
// A wall clock that is this far behind the newest entry is wrong.
constexpr __uint128_t kBehindMax = 60'000 * kMillisecond;

WallMillis ToMillis(__uint128_t time) {
  return WallMillis(static_cast<std::uint64_t>(std::min<__uint128_t>(time / kMillisecond, UINT64_MAX)));
}

}  // namespace

LogClock::LogClock(NodeId self, const io::Clock& clock, std::uint64_t newest, Duration reading_age_max)
    : self_(self), clock_(clock), reading_age_max_(reading_age_max), newest_{newest * kMillisecond, clock.Now()} {}

LogClock::Ticks LogClock::Extrapolate(const Reading& reading, Instant now, std::uint64_t pace) {
  return reading.time + static_cast<Ticks>((now - reading.at).micros()) * pace;
}

// A time that this clock has passed must not set it, because the delay until it is noted would be lost.
void LogClock::Note(std::uint64_t time) {
  const Instant now = clock_.Now();
  if (time * kMillisecond > Extrapolate(newest_, now, kSteady - 1)) newest_ = {time * kMillisecond, now};
}

// A node that has restarted does not know that log time lags. It must learn that from its voters, or it would leap.
void LogClock::Inherit(const LogTimeReport& report) {
  Note(report.newest.value());
  if (!is_current_) lags_ = lags_ || report.lags;
}

void LogClock::Follow(const LogTimeReport& report) {
  const Ticks time = report.newest.value() * kMillisecond;
  if (time > newest_.time) newest_ = {time, clock_.Now()};
  is_current_ = true;
  lags_ = report.lags;
}

void LogClock::NoteWallClock(NodeId peer, WallMillis wall) {
  peers_[peer] = {wall.value() * kMillisecond, clock_.Now()};
}

// Followers do not hear each other, so a node that is elected again still has the readings of its last leadership. Such
// a clock may have been corrected since, and must not make a majority with one that is wrong now.
std::vector<LogClock::Ticks> LogClock::WallClocksOf(const NodeSet& voters, Ticks own, Instant now) const {
  std::vector<Reading> readings;
  for (const NodeId voter : voters) {
    if (voter == self_) readings.push_back({own, now});
    if (const auto peer = peers_.find(voter); peer != peers_.end()) readings.push_back(peer->second);
  }
  if (readings.empty()) return {};
  std::ranges::sort(readings, std::greater(), &Reading::at);
  const Instant majority_heard_at = readings[std::min(MajorityOf(voters.size()), readings.size()) - 1].at;
  std::vector<Ticks> times;
  for (const Reading& reading : readings) {
    if (reading.at + reading_age_max_ >= majority_heard_at) times.push_back(Extrapolate(reading, now, kSteady));
  }
  return times;
}

// A majority of the clocks has reached `low`, and a majority has not passed `high`. This node's own clock replaces a
// bound that it agrees with, because it needs no extrapolation.
LogClock::Bounds LogClock::BoundsOf(const Membership& membership, Instant now) const {
  const Ticks own = clock_.WallNow().value() * kMillisecond;
  const NodeSet voters = membership.Voters();
  std::vector<Ticks> times = WallClocksOf(voters, own, now);
  if (times.empty()) return {own, own};
  std::ranges::sort(times);
  const std::size_t majority = std::min(MajorityOf(voters.size()), times.size());
  std::size_t low = times.size() - majority;
  const std::size_t high = majority - 1;
  // After a restart of the cluster, the newest entry breaks the tie between clocks that disagree.
  while (!is_current_ && low < high && times[low] + kBehindMax < newest_.time) ++low;
  const auto or_own = [own](Ticks bound) {
    return own <= bound + kAgreement && bound <= own + kAgreement ? own : bound;
  };
  return {or_own(times[low]), or_own(times[high])};
}

LogClock::Ticks LogClock::TimeWithin(const Bounds& bounds, Instant now) const {
  Ticks time = std::clamp(Extrapolate(newest_, now, kSteady), bounds.low, bounds.high);
  if (lags_) time = std::min(time, Extrapolate(newest_, now, kSteady + 1));
  return std::max(time, Extrapolate(newest_, now, kSteady - 1));
}

WallMillis LogClock::Issue(const Membership& membership) {
  const Instant now = clock_.Now();
  const Bounds bounds = BoundsOf(membership, now);
  newest_ = {TimeWithin(bounds, now), now};
  is_current_ = true;
  lags_ = bounds.high > newest_.time + kAgreement;
  return ToMillis(newest_.time);
}

WallMillis LogClock::Peek(const Membership& membership) const {
  const Instant now = clock_.Now();
  return ToMillis(TimeWithin(BoundsOf(membership, now), now));
}

LogTimeReport LogClock::report() const { return {ToMillis(newest_.time), lags_}; }

}  // namespace metasrv::node
