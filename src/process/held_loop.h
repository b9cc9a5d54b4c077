#pragma once

#include <mutex>
#include <utility>
#include <vector>

#include "io/event_loop.h"

namespace metasrv {

// Keeps the tasks that are posted to a loop back until Release.
class HeldLoop final : public io::EventLoop {
 public:
  // `loop` outlives this.
  explicit HeldLoop(io::EventLoop& loop) : loop_(loop) {}

  void Release() {
    const std::lock_guard lock(mutex_);
    is_held_ = false;
    for (io::Task& task : std::exchange(held_, {})) loop_.Post(std::move(task));
  }

  void Post(io::Task task) override {
    if (const std::lock_guard lock(mutex_); is_held_) return held_.push_back(std::move(task));
    loop_.Post(std::move(task));
  }
  io::TimerId RunAt(Instant at, io::Task task) override { return loop_.RunAt(at, std::move(task)); }
  void Cancel(io::TimerId timer) override { loop_.Cancel(timer); }

 private:
  io::EventLoop& loop_;
  std::mutex mutex_;
  bool is_held_ = true;
  std::vector<io::Task> held_;
};

}  // namespace metasrv
