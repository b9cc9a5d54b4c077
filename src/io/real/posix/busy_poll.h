#pragma once

#include "common/time.h"

namespace metasrv::io {

// Decides when the EpollLoop polls for work instead of sleeping. A client that sends each write after the reply to the
// previous one waits for five thread wake-ups per write, which is a fifth of its latency on a fast disk. Only log
// writes of a single entry are recorded, because many clients keep the loop busy anyway.
class BusyPoll {
 public:
  void NoteWrite(Instant now);
  // Records a sched_yield of the polling thread that lasted from `began` until `now`.
  void NoteYield(Instant began, Instant now);
  [[nodiscard]] bool IsOn(Instant now) const;

 private:
  Instant last_write_;
  int credit_ = 0;  // rises with each write that closely follows the previous one, and falls with every other write
  Instant paused_until_;
};

}  // namespace metasrv::io
