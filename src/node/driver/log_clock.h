#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "consensus/membership.h"
#include "io/clock.h"

namespace metasrv::node {

// What a node reports to its peers about log time.
struct LogTimeReport {
  WallMillis newest;  // the newest time that a leader has issued, as far as the sender knows; 0 if not reported
  bool lags = false;  // the sender's LogClock::lags()
};

// Keeps *log time*, the time that decides which records have expired. The leader issues it for entries and for reads.
// It never goes backwards, never stands still, and jumps only when a majority of the voters' wall clocks does. So a
// time to live lasts as long as it says, whatever a single wall clock does (docs/decisions/0006).
class LogClock {
 public:
  // While log time converges on the wall clocks, it runs faster or slower than the monotonic clock by at most
  // 1/kSlewDivisor.
  static constexpr std::uint64_t kSlewDivisor = 20;

  // `clock` must outlive this object. `newest` is an upper bound of the times of all entries in the log and in the
  // state. A reading of a peer's clock is ignored if a majority has readings that are more than `reading_age_max`
  // newer.
  LogClock(NodeId self, const io::Clock& clock, std::uint64_t newest, Duration reading_age_max);

  // Records that a leader has issued `time` at some earlier moment.
  void Note(std::uint64_t time);
  // Takes over the `report` that a voter has sent to this candidate with its vote response.
  void Inherit(const LogTimeReport& report);
  // Adopts the `report` that the current leader has just sent.
  void Follow(const LogTimeReport& report);
  // Records the wall clock of `peer`, from a message that has just arrived.
  void NoteWallClock(NodeId peer, WallMillis wall);

  // Returns the current log time. No later call returns an earlier time.
  [[nodiscard]] WallMillis Issue(const Membership& membership);
  // Returns what Issue would return, without changing the clock.
  [[nodiscard]] WallMillis Peek(const Membership& membership) const;

  // Returns whether the last issued time may be behind the true time. Log time then catches up by running faster
  // instead of jumping, and the leader must extend each time to live by the same ratio.
  [[nodiscard]] bool lags() const { return lags_; }
  [[nodiscard]] LogTimeReport report() const;

 private:
  // A tick is 1/kSlewDivisor of a microsecond, so that slewing needs no rounding. The type has 128 bits because a
  // backup may hold any 64-bit number of milliseconds.
  using Ticks = __uint128_t;
  struct Reading {
    Ticks time = 0;
    Instant at;
  };
  // The range of times that the voters' wall clocks allow. `low` and `high` differ when no majority agrees.
  struct Bounds {
    Ticks low = 0;
    Ticks high = 0;
  };

  // Advances `reading` to `now`, at `pace` ticks per microsecond.
  [[nodiscard]] static Ticks Extrapolate(const Reading& reading, Instant now, std::uint64_t pace);
  [[nodiscard]] std::vector<Ticks> WallClocksOf(const NodeSet& voters, Ticks own, Instant now) const;
  [[nodiscard]] Bounds BoundsOf(const Membership& membership, Instant now) const;
  [[nodiscard]] Ticks TimeWithin(const Bounds& bounds, Instant now) const;

  const NodeId self_;
  const io::Clock& clock_;
  const Duration reading_age_max_;
  Reading newest_;
  // False while `newest_` dates from before this node's start, so that its age is unknown.
  bool is_current_ = false;
  bool lags_ = false;
  std::map<NodeId, Reading> peers_;
};

}  // namespace metasrv::node
