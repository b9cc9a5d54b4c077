#include "io/posix/busy_poll.h"

#include <algorithm>

namespace metasrv::io {
namespace {

// With longer gaps, the wake-ups are too small a part of a write.
constexpr Duration kClose = Duration::Micros(600);
constexpr Duration kLongYield = Duration::Millis(1);
// Polling goes on while four writes of five are close.
constexpr int kCreditOn = 16;
constexpr int kCreditMax = 32;
constexpr int kGapCost = 4;
// Work wakes a thread that sleeps, but one that has yielded waits for its turn. After such a wait the loop sleeps for
// so many times as long, which bounds the loss on a busy machine.
constexpr int kPausePerWait = 20;
constexpr Duration kPauseMax = Duration::Seconds(1);

}  // namespace

void BusyPoll::NoteWrite(Instant now) {
  credit_ = std::clamp(credit_ + (now - last_write_ < kClose ? 1 : -kGapCost), 0, kCreditMax);
  last_write_ = now;
}

void BusyPoll::NoteYield(Instant began, Instant now) {
  if (now - began >= kLongYield) paused_until_ = now + std::min((now - began) * kPausePerWait, kPauseMax);
}

bool BusyPoll::IsOn(Instant now) const {
  return credit_ >= kCreditOn && now - last_write_ < kClose && now >= paused_until_;
}

}  // namespace metasrv::io
