#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>

#include "io/aside.h"
#include "io/posix/thread_workers.h"

namespace metasrv::io {

// Runs work on background threads, and its continuation on the event loop.
class ThreadAside final : public Aside {
 public:
  // `loop` outlives this. The threads pause while the results of more than `undelivered_max` of work wait for the loop.
  // Memory grows with the time that it takes to fill it, so this bounds the results that no port has counted yet. With
  // that limit, destroy this after the loop has stopped.
  ThreadAside(EventLoop& loop, const ThreadOptions& options,
              std::optional<std::chrono::microseconds> undelivered_max = std::nullopt)
      : loop_(loop), undelivered_max_(undelivered_max), worker_(options) {}
  // Does the work that is left.
  ~ThreadAside() override;
  ThreadAside(const ThreadAside&) = delete;
  ThreadAside& operator=(const ThreadAside&) = delete;

  void Run(Task work, Task then) override;
  // Whether all work finishes within `timeout`.
  [[nodiscard]] bool WaitIdle(Duration timeout) { return worker_.WaitIdle(timeout); }

 private:
  void WaitForLoop();
  // Posts `then` to the loop. `work_time` counts as undelivered until it runs.
  void Deliver(Task then, std::chrono::nanoseconds work_time);
  [[nodiscard]] bool IsAhead() const { return undelivered_max_ && undelivered_ > *undelivered_max_; }

  EventLoop& loop_;
  const std::optional<std::chrono::microseconds> undelivered_max_;
  std::mutex mutex_;
  std::condition_variable delivered_;
  std::chrono::nanoseconds undelivered_{0};
  bool stopping_ = false;
  ThreadWorker worker_;  // last: its jobs use the rest
};

}  // namespace metasrv::io
