#include "io/real/posix/thread_workers.h"

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string_view>
#include <system_error>
#include <utility>

namespace metasrv::io {
namespace {

constexpr std::uint64_t kShortTimeSliceNs = 100'000;

// The first version of the kernel's struct sched_attr, which this glibc lacks.
struct SchedulingAttributes {
  std::uint32_t size;
  std::uint32_t policy;
  std::uint64_t flags;
  std::int32_t nice;
  std::uint32_t priority;
  std::uint64_t runtime_ns;
  std::uint64_t deadline_ns;
  std::uint64_t period_ns;
};

// Since Linux 6.12 a thread with a short time slice preempts the others when it wakes, without getting a larger share.
// Older kernels ignore the request, and after an error the thread keeps its default.
void RequestShortTimeSlice() {
  SchedulingAttributes attributes{};
  if (syscall(SYS_sched_getattr, 0, &attributes, sizeof(attributes), 0) != 0) return;
  if (attributes.policy != SCHED_OTHER) return;
  attributes.runtime_ns = kShortTimeSliceNs;
  static_cast<void>(syscall(SYS_sched_setattr, 0, &attributes, 0));
}

// On Linux this affects only the calling thread. It never raises the priority that the process was started with.
void SetNice(int nice) {
  static_cast<void>(setpriority(PRIO_PROCESS, 0, std::max(getpriority(PRIO_PROCESS, 0), nice)));
}

// No thread gets SCHED_IDLE: a starved compaction could hold a lock that the event loop needs.
void SetPriority(ThreadPriority priority) {
  switch (priority) {
    case ThreadPriority::kUrgent: return RequestShortTimeSlice();
    case ThreadPriority::kNormal: return;
    case ThreadPriority::kBulk: return SetNice(5);
    case ThreadPriority::kCompaction: return SetNice(10);
  }
}

// Sets the thread name that top, gdb and perf show.
void NameThisThread(const char* name) { pthread_setname_np(pthread_self(), name); }

class ThreadStarter final : public Workers {
 public:
  std::unique_ptr<Worker> Start(const char* name) override {
    ThreadOptions options{.name = name};
    // Every commit waits for this thread, which wakes three times for each write.
    if (name == std::string_view("raft-log")) options.priority = ThreadPriority::kUrgent;
    if (name == std::string_view("state-flush")) options.priority = ThreadPriority::kBulk;
    return std::make_unique<ThreadWorker>(options);
  }
};

}  // namespace

ThreadWorker::ThreadWorker(const ThreadOptions& options) : options_(options) {
  threads_.emplace_back([this] { Run(); });
}

ThreadWorker::~ThreadWorker() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void ThreadWorker::Add(Closure job) {
  {
    const MutexLock lock(mutex_);
    jobs_.push_back(std::move(job));
    ++unfinished_;
    if (!stopping_ && unfinished_ > threads_.size() && threads_.size() < options_.threads_max) TryAddThread();
  }
  wake_.notify_one();
}

void ThreadWorker::TryAddThread() {
  try {
    threads_.emplace_back([this] { Run(); });
  } catch (const std::system_error&) {
    return;  // the job waits for one of the threads that exist
  }
}

void ThreadWorker::WaitForJobs(std::size_t jobs_max) {
  MutexLock lock(mutex_);
  finished_.wait(lock, [this, jobs_max]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return unfinished_ <= jobs_max; });
}

bool ThreadWorker::WaitIdle(Duration timeout) {
  MutexLock lock(mutex_);
  return finished_.wait_for(lock, std::chrono::microseconds(timeout.micros()),
                            [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return unfinished_ == 0; });
}

void ThreadWorker::Run() {
  NameThisThread(options_.name);
  SetPriority(options_.priority);
  MutexLock lock(mutex_);
  for (;;) {
    wake_.wait(lock, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return stopping_ || !jobs_.empty(); });
    if (jobs_.empty()) return;
    Closure job = std::move(jobs_.front());
    jobs_.pop_front();
    lock.Unlock();
    job();
    job = nullptr;
    if (options_.yields) std::this_thread::yield();
    lock.Lock();
    --unfinished_;
    finished_.notify_all();
  }
}

void RunDetached(const char* name, Closure job) {
  std::thread([name, job = std::move(job)]() mutable {
    NameThisThread(name);
    job();
  }).detach();
}

Workers& ThreadWorkers() {
  static ThreadStarter workers;
  return workers;
}

}  // namespace metasrv::io
