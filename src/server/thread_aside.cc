#include "server/thread_aside.h"

#include <pthread.h>
#include <sys/resource.h>

#include <chrono>
#include <utility>

namespace metasrv::server {
namespace {

// About a seventieth of what a thread with normal priority gets when both want a core.
constexpr int kBackgroundNice = 19;

}  // namespace

ThreadAside::~ThreadAside() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void ThreadAside::Run(io::Task work, io::Task then) {
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back({std::move(work), std::move(then)});
    if (working_ + jobs_.size() > threads_.size() && threads_.size() < options_.threads_max) {
      threads_.emplace_back([this] { Serve(); });
    }
  }
  wake_.notify_one();
}

bool ThreadAside::WaitIdle(Duration patience) {
  std::unique_lock lock(mutex_);
  return idle_.wait_for(lock, std::chrono::microseconds(patience.micros()),
                        [this] { return jobs_.empty() && working_ == 0; });
}

void ThreadAside::Deliver(io::Task then, std::chrono::nanoseconds work_time) {
  if (!options_.undelivered_max) return loop_.Post(std::move(then));
  {
    const std::lock_guard lock(mutex_);
    undelivered_ += work_time;
  }
  loop_.Post([this, then = std::move(then), work_time]() mutable {
    then();
    const std::lock_guard lock(mutex_);
    const bool was_ahead = IsAhead();
    undelivered_ -= work_time;
    if (was_ahead && !IsAhead()) wake_.notify_all();
  });
}

void ThreadAside::Serve() {
  pthread_setname_np(pthread_self(), options_.name);
  // On Linux this is of the calling thread alone. Without it the work is merely not in the background.
  if (options_.in_background) static_cast<void>(setpriority(PRIO_PROCESS, 0, kBackgroundNice));
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [this] { return stopping_ || (!jobs_.empty() && !IsAhead()); });
    if (jobs_.empty()) return;
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    ++working_;
    lock.unlock();
    const auto began = std::chrono::steady_clock::now();
    job.work();
    job.work = nullptr;
    Deliver(std::move(job.then), std::chrono::steady_clock::now() - began);
    lock.lock();
    --working_;
    if (jobs_.empty() && working_ == 0) idle_.notify_all();
  }
}

}  // namespace metasrv::server
