#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <utility>

#include "common/time.h"
#include "io/error.h"

namespace metasrv::io {

// The retry policy of every object store (archive-storage.md §6). A failure that may pass is retried up to three times
// within 1.5 s, and at least once. If the store has answered the previous call, the retries go on for `patience`: a
// wrong URL fails soon, and a store that stays away costs one wait. Thread-safe if its functions are.
class Retrier {
 public:
  struct Options {
    std::function<Instant()> now;
    std::function<void(Duration)> sleep;
    Duration patience{};
    std::function<void(const Error&)> on_long_wait{};  // required with a patience
  };

  explicit Retrier(Options options) : options_(std::move(options)) {}

  // `attempt` returns its error, or null after a success. Returns after the last attempt.
  void Run(const std::function<const Error*()>& attempt);

 private:
  const Options options_;
  std::atomic<bool> has_answered_ = false;
};

}  // namespace metasrv::io
