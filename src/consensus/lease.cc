#include "consensus/lease.h"

#include <algorithm>

#include "common/check.h"

namespace metasrv {

void Lease::Sent(std::uint64_t round, Instant now) {
  if (!enabled()) return;
  if (!rounds_.empty()) {
    CHECK_GT(round, rounds_.back().number);
    CHECK_GE(now, rounds_.back().sent_at);
  }
  while (!rounds_.empty() && rounds_.front().sent_at + span_ <= now) rounds_.pop_front();
  rounds_.push_back({round, now});
}

void Lease::Confirmed(std::uint64_t round, Duration promised, Instant now) {
  while (!rounds_.empty() && rounds_.front().number <= round) {
    const Instant since = rounds_.front().sent_at;
    CHECK_LE(since, now);
    until_ = std::max(until_, since + std::min(span_, promised));
    rounds_.pop_front();
  }
}

void Lease::Drop() {
  rounds_.clear();
  until_ = Instant();
}

void Lease::Forfeit() {
  span_ = Duration();
  Drop();
}

}  // namespace metasrv
