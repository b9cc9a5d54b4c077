#include "node/driver/log_clock.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "consensus/quorum.h"

namespace metasrv::node {
namespace {

// The ticks per microsecond of a clock that does not slew.
constexpr std::uint64_t kNormalPace = LogClock::kSlewDivisor;
constexpr __uint128_t kTicksPerMilli = __uint128_t{1000} * kNormalPace;

// Two clocks agree if they differ by at most this much.
constexpr __uint128_t kAgreementTolerance = 1000 * kTicksPerMilli;
// A wall clock that is this far behind the newest entry is considered wrong.
constexpr __uint128_t kBehindMax = 60'000 * kTicksPerMilli;

WallMillis ToMillis(__uint128_t time) {
  return WallMillis(static_cast<std::uint64_t>(std::min<__uint128_t>(time / kTicksPerMilli, UINT64_MAX)));
}

}  // namespace

LogClock::LogClock(NodeId self, const io::Clock& clock, std::uint64_t newest, Duration reading_age_max)
    : self_(self), clock_(clock), reading_age_max_(reading_age_max), newest_{newest * kTicksPerMilli, clock.Now()} {}

LogClock::Ticks LogClock::Extrapolate(const Reading& reading, Instant now, std::uint64_t pace) {
  return reading.time + static_cast<Ticks>((now - reading.at).micros()) * pace;
}

// A time that this clock has already passed is ignored. Adopting it would lose the time that has elapsed since it was
// issued.
void LogClock::Note(std::uint64_t time) {
  const Instant now = clock_.Now();
  if (time * kTicksPerMilli > Extrapolate(newest_, now, kNormalPace - 1)) newest_ = {time * kTicksPerMilli, now};
}

// A restarted node does not know whether log time lags. It must learn that from its voters, or its log time would jump.
void LogClock::Inherit(const LogTimeReport& report) {
  Note(report.newest.value());
  if (!is_current_) lags_ = lags_ || report.lags;
}

void LogClock::Follow(const LogTimeReport& report) {
  const Ticks time = report.newest.value() * kTicksPerMilli;
  if (time > newest_.time) newest_ = {time, clock_.Now()};
  is_current_ = true;
  lags_ = report.lags;
}

void LogClock::NoteWallClock(NodeId peer, WallMillis wall) {
  peers_[peer] = {wall.value() * kTicksPerMilli, clock_.Now()};
}

// Returns the voters' wall clocks, without outdated readings. Followers exchange no messages, so a node that is elected
// again still has the readings of its previous leadership. Such a clock may have been corrected since, and must not
// form a majority with a clock that is wrong now.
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
    if (reading.at + reading_age_max_ >= majority_heard_at) times.push_back(Extrapolate(reading, now, kNormalPace));
  }
  return times;
}

// A majority of the clocks has reached `low`, and a majority has not passed `high`. This node's own clock replaces a
// bound that it agrees with, because it needs no extrapolation.
LogClock::Bounds LogClock::BoundsOf(const Membership& membership, Instant now) const {
  const Ticks own = clock_.WallNow().value() * kTicksPerMilli;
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
    return own <= bound + kAgreementTolerance && bound <= own + kAgreementTolerance ? own : bound;
  };
  return {or_own(times[low]), or_own(times[high])};
}

LogClock::Ticks LogClock::TimeWithin(const Bounds& bounds, Instant now) const {
  Ticks time = std::clamp(Extrapolate(newest_, now, kNormalPace), bounds.low, bounds.high);
  if (lags_) time = std::min(time, Extrapolate(newest_, now, kNormalPace + 1));
  return std::max(time, Extrapolate(newest_, now, kNormalPace - 1));
}

WallMillis LogClock::Issue(const Membership& membership) {
  const Instant now = clock_.Now();
  const Bounds bounds = BoundsOf(membership, now);
  newest_ = {TimeWithin(bounds, now), now};
  is_current_ = true;
  lags_ = bounds.high > newest_.time + kAgreementTolerance;
  return ToMillis(newest_.time);
}

WallMillis LogClock::Peek(const Membership& membership) const {
  const Instant now = clock_.Now();
  return ToMillis(TimeWithin(BoundsOf(membership, now), now));
}

LogTimeReport LogClock::report() const { return {ToMillis(newest_.time), lags_}; }

}  // namespace metasrv::node
