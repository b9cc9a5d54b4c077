#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "node/driver/raft_driver.h"
#include "node/requests/pending_writes.h"
#include "sm/store.h"

namespace metasrv::node {

// The time at which reads judge expiry. It is the log time, but it stops at the expiry of a record that an unapplied
// entry may renew: that entry still finds the record, so no read may hide it before (decision 0049).
class ReadClock {
 public:
  // `loop_work`: see NodeOptions.
  ReadClock(const RaftDriver& driver, PendingWrites& pending, sm::WorkLimit loop_work);

  // Goes back only with the log time. Requires: `state` is the applied state.
  [[nodiscard]] WallMillis Now(const sm::Reader& state);

 private:
  // Records that expired before this time are gone for every unapplied entry.
  [[nodiscard]] std::uint64_t FirstPendingTime() const;
  void Advance(const sm::Reader& state, std::uint64_t now_ms);
  [[nodiscard]] bool MayBeRenewed(std::string_view key);

  const RaftDriver& driver_;
  PendingWrites& pending_;
  const std::size_t rows_per_read_;
  std::pair<std::uint64_t, std::uint64_t> position_;  // time and seq: the earlier rows of the expiry index are hidden
};

}  // namespace metasrv::node
