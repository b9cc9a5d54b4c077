#include "io/real/posix/thread_executor.h"

#include <utility>

namespace metasrv::io {

ThreadExecutor::~ThreadExecutor() {
  const MutexLock lock(mutex_);
  stopping_ = true;
  delivered_.notify_all();
}

void ThreadExecutor::Run(Closure work, Closure then) {
  worker_.Add([this, work = std::move(work), then = std::move(then)]() mutable {
    WaitForLoop();
    const auto began = std::chrono::steady_clock::now();
    work();
    work = nullptr;
    Deliver(std::move(then), std::chrono::steady_clock::now() - began);
  });
}

void ThreadExecutor::WaitForLoop() {
  MutexLock lock(mutex_);
  delivered_.wait(lock, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return stopping_ || !IsAheadOfLoop(); });
}

void ThreadExecutor::Deliver(Closure then, std::chrono::nanoseconds work_time) {
  if (!undelivered_max_) return loop_.Post(std::move(then));
  {
    const MutexLock lock(mutex_);
    undelivered_ += work_time;
  }
  loop_.Post([this, then = std::move(then), work_time]() mutable {
    then();
    const MutexLock lock(mutex_);
    const bool was_ahead = IsAheadOfLoop();
    undelivered_ -= work_time;
    if (was_ahead && !IsAheadOfLoop()) delivered_.notify_all();
  });
}

}  // namespace metasrv::io
