#pragma once

#include "common/time.h"

namespace metasrv::io {

// Decides when a loop polls for work instead of sleeping. A client that sends each write when the last one is answered
// waits for five wake-ups per write, which is a fifth of its time on a quick disk. Only writes of one entry are noted:
// many clients keep the loop busy anyway.
class BusyPoll {
 public:
  void NoteWrite(Instant now);
  // The polling thread gave its processor away at `began`, and has it again at `now`.
  void NoteYield(Instant began, Instant now);
  [[nodiscard]] bool IsOn(Instant now) const;

 private:
  Instant last_write_;
  int credit_ = 0;  // rises with writes that follow each other closely, falls with others
  Instant paused_until_;
};

}  // namespace metasrv::io
