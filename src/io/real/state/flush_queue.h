#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <utility>

#include "common/check.h"
#include "io/worker.h"

namespace metasrv::io {

// The jobs of the store's flush worker, in the order of issue (K15). A job that depends on another worker reserves its
// place, and later jobs stay here until that worker supplies it. So no job waits for another one. Thread-safe.
class FlushQueue {
 public:
  explicit FlushQueue(std::unique_ptr<Worker> worker) : worker_(std::move(worker)) {}

  void Add(Task job) {
    const std::lock_guard lock(mutex_);
    held_.empty() ? worker_->Add(std::move(job)) : held_.push_back(std::move(job));
  }

  void Reserve() {
    const std::lock_guard lock(mutex_);
    held_.emplace_back();
  }

  // Supplies the job of the oldest reservation.
  void Supply(Task job) {
    const std::lock_guard lock(mutex_);
    CHECK(!held_.empty());
    held_.front() = std::move(job);
    for (; !held_.empty() && held_.front(); held_.pop_front()) worker_->Add(std::move(held_.front()));
  }

  // As in Worker. Jobs behind a reservation do not count.
  void WaitForJobs(std::size_t jobs_max) { worker_->WaitForJobs(jobs_max); }

 private:
  std::mutex mutex_;
  std::deque<Task> held_;  // begins with a reservation, which is an empty task
  const std::unique_ptr<Worker> worker_;
};

}  // namespace metasrv::io
