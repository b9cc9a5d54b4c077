#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "consensus/membership.h"
#include "io/clock.h"

namespace metasrv::node {

// What a node tells its peers about the log time.
struct LogTimeReport {
  WallMillis newest;  // that a leader has issued, as far as the node knows; 0: not told
  bool lags = false;  // see LogClock::lags
};

// The time that decides what has expired: the leader issues it for entries and for reads. It never goes backwards,
// never stands still, and leaps only with a majority of the wall clocks. So a time to live is a duration whatever one
// wall clock does (docs/decisions/0006).
class LogClock {
 public:
  // Log time differs from the pace of the monotonic clock by at most this part while it approaches the wall clocks.
  static constexpr std::uint64_t kSlewPart = 20;

  // `clock` outlives this one. `newest`: no entry of the log, nor one that the state contains, carries a later time.
  // `reading_age_max`: a reading of a peer's clock does not count if a majority has readings that are this much newer.
  LogClock(NodeId self, const io::Clock& clock, std::uint64_t newest, Duration reading_age_max);

  // A leader has issued `time` at some earlier moment.
  void Note(std::uint64_t time);
  // A voter has answered this candidate with `report`.
  void Inherit(const LogTimeReport& report);
  // The present leader has just sent `report`.
  void Follow(const LogTimeReport& report);
  // A message of `peer` has just arrived, which it sent at `wall`.
  void NoteWallClock(NodeId peer, WallMillis wall);

  // The present log time. No later call returns an earlier one.
  [[nodiscard]] WallMillis Issue(const Membership& membership);
  // What Issue would return.
  [[nodiscard]] WallMillis Peek(const Membership& membership) const;

  // The last issued time may be behind the true time. Log time then catches up by slewing instead of leaping, and the
  // leader must extend each time to live by the slew.
  [[nodiscard]] bool lags() const { return lags_; }
  [[nodiscard]] LogTimeReport report() const;

 private:
  // In parts of a microsecond, so that slewing needs no rounding. A backup may hold any 64-bit number of milliseconds.
  using Ticks = __uint128_t;
  struct Reading {
    Ticks time = 0;
    Instant at;
  };
  // The times that the voters' wall clocks allow. They differ when no majority agrees.
  struct Bounds {
    Ticks low = 0;
    Ticks high = 0;
  };

  // `pace`: ticks in a microsecond.
  [[nodiscard]] static Ticks Extrapolate(const Reading& reading, Instant now, std::uint64_t pace);
  [[nodiscard]] std::vector<Ticks> WallClocksOf(const NodeSet& voters, Ticks own, Instant now) const;
  [[nodiscard]] Bounds BoundsOf(const Membership& membership, Instant now) const;
  [[nodiscard]] Ticks TimeWithin(const Bounds& bounds, Instant now) const;

  const NodeId self_;
  const io::Clock& clock_;
  const Duration reading_age_max_;
  Reading newest_;
  bool is_current_ = false;  // false: `newest_` is from before this node's start, by an unknown span
  bool lags_ = false;
  std::map<NodeId, Reading> peers_;
};

}  // namespace metasrv::node
