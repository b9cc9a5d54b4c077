#pragma once

#include "io/aside.h"
#include "io/sim/world.h"

namespace metasrv::io {

// A thread of a simulated node, beside its loop: what it is given takes a while, and the loop goes on meanwhile.
class SimAside final : public Aside {
 public:
  // `world` outlives this. `owner`: the life that the thread belongs to.
  SimAside(World& world, Actor owner) : world_(world), owner_(owner) {}

  void Run(Task work, Task then) override;

 private:
  World& world_;
  const Actor owner_;
  Instant free_at_;
};

}  // namespace metasrv::io
