#pragma once

#include "common/time.h"

namespace metasrv::node {

// Decides whether a single write waits for a second one, so that both share the messages and syncs of one batch
// (decision 0019). It waits only while writes are frequent and come from concurrent clients: a lone client sends its
// next write after the reply, so waiting would only slow it down.
class CommitDelay {
 public:
  // `overlaps`: an earlier write is still queued or uncommitted.
  void OnWrite(Instant now, bool overlaps);
  // A single write was proposed as a batch of its own.
  void OnSingleWrite();
  [[nodiscard]] bool is_on() const;

 private:
  static constexpr Duration kGapMax = Duration::Millis(4);

  Instant last_write_;
  Duration mean_gap_ = kGapMax;  // moving average of the time between two writes
  int tries_left_ = 0;           // waits that may end without a second write
};

}  // namespace metasrv::node
