#include "io/real/posix/busy_poll.h"

#include <algorithm>

namespace metasrv::io {
namespace {

// Two writes within this time count as close. With longer gaps, wake-ups are a negligible part of the latency.
constexpr Duration kCloseWriteGap = Duration::Micros(600);
constexpr Duration kLongYield = Duration::Millis(1);
// Polling starts at kCreditOn, and continues while at least four of five writes are close.
constexpr int kCreditOn = 16;
constexpr int kCreditMax = 32;
constexpr int kGapCost = 4;
// The kernel wakes a sleeping thread as soon as work arrives, but a thread that has yielded waits for its next time
// slice. After a long yield, polling therefore pauses for this multiple of the wait, which bounds the added latency on
// a busy machine.
constexpr int kPausePerWait = 20;
constexpr Duration kPauseMax = Duration::Seconds(1);

}  // namespace

void BusyPoll::NoteWrite(Instant now) {
  credit_ = std::clamp(credit_ + (now - last_write_ < kCloseWriteGap ? 1 : -kGapCost), 0, kCreditMax);
  last_write_ = now;
}

void BusyPoll::NoteYield(Instant began, Instant now) {
  if (now - began >= kLongYield) paused_until_ = now + std::min((now - began) * kPausePerWait, kPauseMax);
}

bool BusyPoll::IsOn(Instant now) const {
  return credit_ >= kCreditOn && now - last_write_ < kCloseWriteGap && now >= paused_until_;
}

}  // namespace metasrv::io
