#pragma once

#include <cstddef>
#include <deque>

#include "io/sim/disk/sim_disk.h"

namespace metasrv::io {

// A thread of a simulated process that uses its SimDisk.
class SimWorker final : public Worker {
 public:
  SimWorker(SimDisk& disk, DiskPart part);
  ~SimWorker() override;
  SimWorker(const SimWorker&) = delete;
  SimWorker& operator=(const SimWorker&) = delete;

  void Add(Task job) override;
  // Runs the jobs at once.
  void WaitForJobs(std::size_t jobs_max) override;

  [[nodiscard]] bool is_busy() const { return !jobs_.empty(); }
  // Requires: is_busy().
  void RunOne();
  // A stall may have ended.
  void Resume();

 private:
  void BeginNext();
  void Schedule(Duration delay);
  void OnDue();

  SimDisk& disk_;
  const DiskPart part_;
  const Actor actor_;
  std::deque<Task> jobs_;
  EventId event_ = 0;      // of the first job
  bool is_due_ = false;    // and stalled
  Instant blocked_until_;  // by the last job
};

}  // namespace metasrv::io
