#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "common/check.h"
#include "io/event_loop.h"

namespace metasrv::stores {

// The event loop of a program that has nothing else to do: tasks run on the thread that waits for what they bring
// about. It has no timers; the stores need none.
class WaitingLoop final : public io::EventLoop {
 public:
  // Runs the tasks that are there, and then further ones until `done()` holds. Requires: a task makes it hold.
  void WaitUntil(const std::function<bool()>& done) {
    RunReady();
    while (!done()) {
      {
        std::unique_lock lock(mutex_);
        wake_.wait(lock, [this] { return !tasks_.empty(); });
      }
      RunReady();
    }
  }

  // Runs the tasks that are there.
  void RunReady() {
    std::vector<io::Closure> batch;
    {
      const std::lock_guard lock(mutex_);
      batch.swap(tasks_);
    }
    for (io::Closure& task : batch) task();
  }

  // Notifies under the lock, because the task may be the last one before the loop is destroyed.
  void Post(io::Closure task) override {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
    wake_.notify_one();
  }
  io::TimerId RunAt(Instant, io::Closure) override { CheckFailed(__FILE__, __LINE__, "a loop with timers", ""); }
  void Cancel(io::TimerId) override {}

 private:
  std::mutex mutex_;
  std::condition_variable wake_;
  std::vector<io::Closure> tasks_;
};

}  // namespace metasrv::stores
