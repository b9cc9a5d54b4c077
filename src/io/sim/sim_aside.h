#pragma once

#include <functional>
#include <utility>

#include "io/aside.h"
#include "io/sim/world.h"

namespace metasrv::io {

// A thread of a simulated node, beside its loop: what it is given takes a while, and the loop goes on meanwhile.
class SimAside final : public Aside {
 public:
  // Called for each job that is handed over. Returns how much longer than usual it takes.
  using OnJob = std::function<Duration()>;

  // `world` outlives this. `owner`: the life that the thread belongs to.
  SimAside(
      World& world, Actor owner, OnJob on_job = [] { return Duration(); })
      : world_(world), owner_(owner), on_job_(std::move(on_job)) {}

  void Run(Task work, Task then) override;

 private:
  World& world_;
  const Actor owner_;
  const OnJob on_job_;
  Instant free_at_;
};

}  // namespace metasrv::io
