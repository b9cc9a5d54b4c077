#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "common/time.h"
#include "io/worker.h"

namespace metasrv::io {

// What a thread gets of a core that others want too. If the kernel refuses, the thread keeps the normal priority.
enum class ThreadPriority : std::uint8_t {
  kUrgent,  // a normal share, but it preempts the others when it wakes
  kNormal,
  kBulk,        // a third of a normal share
  kCompaction,  // a ninth
};

struct ThreadOptions {
  const char* name = "worker";  // at most 15 characters
  std::size_t threads_max = 1;  // all but the first start on demand; only a single thread keeps the order of the jobs
  ThreadPriority priority = ThreadPriority::kNormal;
  bool yields = false;  // after each job, so that threads that have woken need not wait for the end of its time slice
};

// A queue of jobs, and the threads of the operating system that run them.
class ThreadWorker final : public Worker {
 public:
  // Starts the first thread, so that a running node never depends on getting a new one.
  explicit ThreadWorker(const ThreadOptions& options);
  ~ThreadWorker() override;
  ThreadWorker(const ThreadWorker&) = delete;
  ThreadWorker& operator=(const ThreadWorker&) = delete;

  void Add(Task job) override;
  void WaitForJobs(std::size_t jobs_max) override;
  // Whether all jobs finish within `timeout`.
  [[nodiscard]] bool WaitIdle(Duration timeout);

 private:
  void TryAddThread();
  void Run();

  const ThreadOptions options_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::condition_variable finished_;
  std::deque<Task> jobs_;
  std::size_t unfinished_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

// Runs `job` on a thread that is never joined: for a job that may outlast the process's stop, such as a name lookup.
// Throws std::system_error when the system refuses the thread.
void RunDetached(const char* name, Task job);

// Starts a ThreadWorker with one thread for each name.
[[nodiscard]] Workers& ThreadWorkers();

}  // namespace metasrv::io
