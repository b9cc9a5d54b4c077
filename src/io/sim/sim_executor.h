#pragma once

#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "io/executor.h"
#include "io/sim/world.h"

namespace metasrv::io {

// The simulator's Executor: a background thread of a simulated node. Each job takes a random virtual time, during which
// the node's event loop keeps running.
class SimExecutor final : public Executor {
 public:
  // Called for each submitted job. Returns the extra time that the job takes.
  using OnJob = std::function<Duration()>;
  // A job for which the thread has drawn a long duration.
  struct SlowJob {
    Instant begin;
    Instant end;
  };

  // `world` must outlive this. `owner` is the process instance that the thread belongs to.
  SimExecutor(
      World& world, Actor owner, OnJob on_job = [] { return Duration(); })
      : world_(world), owner_(owner), on_job_(std::move(on_job)) {}

  void Run(Closure work, Closure then) override;
  [[nodiscard]] std::span<const SlowJob> slow_jobs() const { return slow_jobs_; }

 private:
  World& world_;
  const Actor owner_;
  const OnJob on_job_;
  Instant busy_until_;
  std::vector<SlowJob> slow_jobs_;
};

}  // namespace metasrv::io
