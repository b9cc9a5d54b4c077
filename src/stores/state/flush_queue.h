#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "io/mutex.h"
#include "io/worker.h"

namespace metasrv::stores {

// Passes jobs to the state store's flush worker in the order of issue (storage.md, K15). A job that depends on the log
// or on another worker is held here until its release, and so are all later jobs. A running job therefore never blocks
// on another one. Thread-safe.
class FlushQueue {
 public:
  using Ticket = std::uint64_t;

  // Jobs that are still held at destruction never run.
  explicit FlushQueue(std::unique_ptr<io::Worker> worker) : worker_(std::move(worker)) {}

  void Add(io::Closure job) { Release(Hold(std::move(job))); }

  [[nodiscard]] Ticket Hold(io::Closure job) {
    const io::MutexLock lock(mutex_);
    held_.push_back({std::move(job)});
    return first_ticket_ + held_.size() - 1;
  }

  void Release(Ticket ticket) {
    const io::MutexLock lock(mutex_);
    held_.at(ticket - first_ticket_).is_released = true;
    for (; !held_.empty() && held_.front().is_released; ++first_ticket_) {
      worker_->Add(std::move(held_.front().job));
      held_.pop_front();
    }
  }

  // Blocks until the worker has at most `jobs_max` unfinished jobs. Held jobs do not count.
  void WaitForJobs(std::size_t jobs_max) { worker_->WaitForJobs(jobs_max); }

 private:
  struct HeldJob {
    io::Closure job;
    bool is_released = false;
  };

  io::Mutex mutex_;
  std::deque<HeldJob> held_ ABSL_GUARDED_BY(mutex_);
  Ticket first_ticket_ ABSL_GUARDED_BY(mutex_) = 0;  // the ticket of the first job in `held_`
  const std::unique_ptr<io::Worker> worker_;
};

}  // namespace metasrv::stores
