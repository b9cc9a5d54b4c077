#pragma once

#include <chrono>
#include <condition_variable>
#include <optional>

#include "io/executor.h"
#include "io/mutex.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::io {

// Runs work on background threads, and its continuation on the event loop.
class ThreadExecutor final : public Executor {
 public:
  // `loop` must outlive this object. `undelivered_max` enables backpressure: the threads pause while the results that
  // wait for the loop took more than that time to produce. A result's size grows with that time, so this bounds the
  // memory of results that no port has accounted for yet. Requires: with a limit, the executor is destroyed after the
  // loop has stopped.
  ThreadExecutor(EventLoop& loop, const ThreadOptions& options,
                 std::optional<std::chrono::microseconds> undelivered_max = std::nullopt)
      : loop_(loop), undelivered_max_(undelivered_max), worker_(options) {}
  // Finishes the queued work.
  ~ThreadExecutor() override;
  ThreadExecutor(const ThreadExecutor&) = delete;
  ThreadExecutor& operator=(const ThreadExecutor&) = delete;

  void Run(Closure work, Closure then) override;
  // Waits until all work has finished. Returns false after `timeout`.
  [[nodiscard]] bool WaitIdle(Duration timeout) { return worker_.WaitIdle(timeout); }

 private:
  void WaitForLoop();
  // Posts `then` to the loop. `work_time` counts as undelivered until it runs.
  void Deliver(Closure then, std::chrono::nanoseconds work_time);
  [[nodiscard]] bool IsAheadOfLoop() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return undelivered_max_ && undelivered_ > *undelivered_max_;
  }

  EventLoop& loop_;
  const std::optional<std::chrono::microseconds> undelivered_max_;
  Mutex mutex_;
  std::condition_variable delivered_;
  std::chrono::nanoseconds undelivered_ ABSL_GUARDED_BY(mutex_){
      0};  // the total work time of the results that wait for the loop
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  ThreadWorker worker_;  // declared last, because its jobs use the other members
};

}  // namespace metasrv::io
