#pragma once

#include <cstddef>
#include <memory>

#include "io/event_loop.h"

namespace metasrv::io {

// One background thread, for calls that may block. Runs its jobs in the order they were added. Thread-safe.
// A job must not wait for another job or for the event loop, because the simulator runs each job to completion on one
// thread.
class Worker {
 public:
  // Runs the remaining jobs, and any jobs that they add.
  virtual ~Worker() = default;
  // Queues `job`. Never blocks.
  virtual void Add(Closure job) = 0;
  // Blocks until at most `jobs_max` jobs are unfinished. For tools and for shutdown, not for a running loop or a job.
  virtual void WaitForJobs(std::size_t jobs_max) = 0;
};

// A factory of Worker threads.
class Workers {
 public:
  virtual ~Workers() = default;
  // `name` is the thread name that operators see. It must be a string literal.
  [[nodiscard]] virtual std::unique_ptr<Worker> Start(const char* name) = 0;
};

}  // namespace metasrv::io
