#pragma once

#include "common/time.h"

namespace metasrv::io {

// The clocks of one node. They agree on how much time has passed unless something went wrong with one of them.
// Thread-safe.
class Clock {
 public:
  virtual ~Clock() = default;
  // Monotonic, goes on while the machine sleeps; for timeouts and leases only.
  [[nodiscard]] virtual Instant Now() const = 0;
  // Monotonic, stops while the machine sleeps; only its differences mean anything.
  [[nodiscard]] virtual Instant AwakeNow() const = 0;
  // Wall time; may jump either way.
  [[nodiscard]] virtual WallMillis WallNow() const = 0;
  // The CPU time that the calling thread has used; only its differences mean anything.
  [[nodiscard]] virtual Duration ThreadCpuTime() const = 0;
};

}  // namespace metasrv::io
