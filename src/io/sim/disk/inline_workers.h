#pragma once

#include <deque>
#include <memory>
#include <utility>

#include "io/worker.h"

namespace metasrv::io {

// Workers for a simulated tool, which takes no virtual time: Add runs the job at once. If a job adds a job to its own
// worker, the new job runs after the current one.
class InlineWorkers final : public Workers {
 public:
  [[nodiscard]] std::unique_ptr<Worker> Start(const char* /*name*/) override { return std::make_unique<Inline>(); }

 private:
  class Inline final : public Worker {
   public:
    void Add(Closure job) override {
      jobs_.push_back(std::move(job));
      if (jobs_.size() > 1) return;
      for (; !jobs_.empty(); jobs_.pop_front()) std::exchange(jobs_.front(), nullptr)();
    }
    void WaitForJobs(std::size_t /*jobs_max*/) override {}

   private:
    std::deque<Closure> jobs_;  // the front job is running
  };
};

}  // namespace metasrv::io
