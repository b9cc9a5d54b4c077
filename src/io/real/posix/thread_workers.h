#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <thread>
#include <vector>

#include "common/time.h"
#include "io/mutex.h"
#include "io/worker.h"

namespace metasrv::io {

// A thread's share of a contended CPU core. If the kernel refuses the setting, the thread keeps the normal priority.
enum class ThreadPriority : std::uint8_t {
  kUrgent,  // a normal share, but the thread preempts others when it wakes
  kNormal,
  kBulk,        // a third of a normal share
  kCompaction,  // a ninth of a normal share
};

struct ThreadOptions {
  const char* name = "worker";  // at most 15 characters
  std::size_t threads_max = 1;  // further threads start on demand; only a single thread runs the jobs in order
  ThreadPriority priority = ThreadPriority::kNormal;
  bool yields = false;  // yield after each job, so that woken threads need not wait for the end of the time slice
};

// A queue of jobs, and the threads of the operating system that run them.
class ThreadWorker final : public Worker {
 public:
  // Starts the first thread immediately, so that a running node never depends on creating a thread.
  explicit ThreadWorker(const ThreadOptions& options);
  ~ThreadWorker() override;
  ThreadWorker(const ThreadWorker&) = delete;
  ThreadWorker& operator=(const ThreadWorker&) = delete;

  void Add(Closure job) override;
  void WaitForJobs(std::size_t jobs_max) override;
  // Waits until all jobs have finished. Returns false after `timeout`.
  [[nodiscard]] bool WaitIdle(Duration timeout);

 private:
  void TryAddThread();
  void Run();

  const ThreadOptions options_;
  Mutex mutex_;
  std::condition_variable wake_;
  std::condition_variable finished_;
  std::deque<Closure> jobs_ ABSL_GUARDED_BY(mutex_);
  std::size_t unfinished_ ABSL_GUARDED_BY(mutex_) = 0;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;
};

// Runs `job` on a thread that is never joined: for a job that may outlast the process's stop, such as a name lookup.
// Throws std::system_error when the system refuses the thread.
void RunDetached(const char* name, Closure job);

// Returns the factory that starts a single-threaded ThreadWorker for each request.
[[nodiscard]] Workers& ThreadWorkers();

}  // namespace metasrv::io
