#pragma once

#include <cstdint>
#include <map>

#include "consensus/membership.h"
#include "io/clock.h"

namespace metasrv::node {

// The time that log entries carry and that decides what has expired. It never goes backwards, never stands still, and
// leaps only with a majority of the wall clocks. So a time to live is a duration whatever one wall clock does
// (docs/decisions/0006).
class LogClock {
 public:
  // `clock` outlives this one. `newest`: no entry of the log, nor one that the state contains, carries a later time.
  LogClock(NodeId self, const io::Clock& clock, std::uint64_t newest);

  // An entry carries `time`, in milliseconds.
  void Note(std::uint64_t time);

  // A message of `peer` has just arrived, which it sent at `wall`.
  void NoteWallClock(NodeId peer, WallMillis wall);

  // The wall time that the voters of `membership` support; or, while that is behind the newest entry, the entry's time
  // and what has passed since this node learned of it. No entry has a later time.
  [[nodiscard]] WallMillis Now(const Membership& membership) const;

 private:
  struct Reading {
    std::uint64_t millis = 0;
    Instant at;
  };

  // The newest entry's time, and what has passed since.
  [[nodiscard]] std::uint64_t Expected() const;
  // The latest time that a majority's wall clocks have reached, or all known ones if they are fewer.
  [[nodiscard]] std::uint64_t MajorityTime(const Membership& membership, std::uint64_t own) const;

  const NodeId self_;
  const io::Clock& clock_;
  Reading newest_;  // entry, and when this node learned of it
  std::map<NodeId, Reading> peers_;
};

}  // namespace metasrv::node
