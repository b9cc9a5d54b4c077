#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <utility>

#include "common/time.h"
#include "io/error.h"

namespace metasrv::io {

// The retry policy of every object store (archive-storage.md §6). A transient failure is retried at least once, and up
// to three times within 1.5 s. If the store answered the previous call, the retries then continue for `outage_timeout`.
// So a wrong URL fails fast, and a long outage costs only one long wait. Thread-safe if the functions in Options are.
class Retrier {
 public:
  struct Options {
    std::function<Instant()> now;
    std::function<void(Duration)> sleep;
    Duration outage_timeout{};  // how long to keep retrying a store that was reachable before
    // Called when that wait begins; required with `outage_timeout`.
    std::function<void(const Error&)> on_long_wait{};
  };

  explicit Retrier(Options options) : options_(std::move(options)) {}

  // Calls `attempt` until it succeeds or the policy gives up. `attempt` returns its error, or null on success.
  void Run(const std::function<const Error*()>& attempt);

 private:
  const Options options_;
  std::atomic<bool> was_reachable_ = false;  // the previous Run did not end in a transient failure
};

}  // namespace metasrv::io
