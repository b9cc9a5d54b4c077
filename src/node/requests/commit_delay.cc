#include "node/requests/commit_delay.h"

#include <algorithm>

namespace metasrv::node {
namespace {

// Below this mean gap, most waits of a millisecond end with a second write.
constexpr Duration kFrequent = Duration::Micros(950);
constexpr int kAveragedWrites = 16;
constexpr int kTriesPerOverlap = 2;

}  // namespace

void CommitDelay::OnWrite(Instant now, bool overlaps) {
  const Duration gap = std::clamp(now - last_write_, Duration(), kGapMax);
  mean_gap_ = mean_gap_ + (gap - mean_gap_) / kAveragedWrites;
  last_write_ = now;
  if (overlaps) tries_left_ = kTriesPerOverlap;
}

void CommitDelay::OnSingleWrite() { tries_left_ = std::max(tries_left_ - 1, 0); }

bool CommitDelay::is_on() const { return tries_left_ > 0 && mean_gap_ < kFrequent; }

}  // namespace metasrv::node
