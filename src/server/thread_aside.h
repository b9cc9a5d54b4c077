#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "common/time.h"
#include "io/aside.h"

namespace metasrv::server {

struct AsideOptions {
  const char* name = "aside";   // of its threads; at most 15 characters
  std::size_t threads_max = 1;  // that are started as they are needed; with one, work is done in order
  bool in_background = false;   // gets what others leave over of the processors
  // The results of so much work may wait for the loop before the threads pause. Memory grows with the time that it
  // takes to fill it, so this bounds the results that no port has counted yet. If set, destroy this after the loop has
  // stopped.
  std::optional<std::chrono::microseconds> undelivered_max = std::nullopt;
};

// Threads for work that would hold up the event loop.
class ThreadAside final : public io::Aside {
 public:
  // `loop` outlives this.
  ThreadAside(io::EventLoop& loop, const AsideOptions& options) : loop_(loop), options_(options) {}
  // Does the work that is left.
  ~ThreadAside() override;
  ThreadAside(const ThreadAside&) = delete;
  ThreadAside& operator=(const ThreadAside&) = delete;

  void Run(io::Task work, io::Task then) override;
  // Whether all work is done within `patience`.
  [[nodiscard]] bool WaitIdle(Duration patience);

 private:
  struct Job {
    io::Task work;
    io::Task then;
  };
  void Serve();
  // Hands `then` to the loop. `work_time` counts as undelivered until it runs.
  void Deliver(io::Task then, std::chrono::nanoseconds work_time);
  [[nodiscard]] bool IsAhead() const { return options_.undelivered_max && undelivered_ > *options_.undelivered_max; }

  io::EventLoop& loop_;
  const AsideOptions options_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::condition_variable idle_;
  std::deque<Job> jobs_;
  std::size_t working_ = 0;
  std::chrono::nanoseconds undelivered_{0};
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace metasrv::server
