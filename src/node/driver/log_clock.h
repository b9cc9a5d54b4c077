#pragma once

#include <cstdint>

#include "io/clock.h"

namespace metasrv::node {

// The time that log entries carry and that decides what has expired. It never goes backwards and never stands still, so
// that a time to live is a duration whatever the wall clocks of this and of earlier leaders did (docs/decisions/0006).
class LogClock {
 public:
  // `clock` outlives this one. `newest`: no entry of the log, nor one that the state contains, carries a later time.
  LogClock(const io::Clock& clock, std::uint64_t newest);

  // An entry carries `time`, in milliseconds.
  void Note(std::uint64_t time);

  // The wall time; or, while that is behind the newest entry, the entry's time and what has passed since this node
  // learned of it. No entry has a later time.
  [[nodiscard]] WallMillis Now() const;

 private:
  // The newest entry's time, and what has passed since.
  [[nodiscard]] std::uint64_t Expected() const;

  const io::Clock& clock_;
  std::uint64_t newest_;
  Instant newest_at_;  // when this node learned of it
};

}  // namespace metasrv::node
