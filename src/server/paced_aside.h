#pragma once

#include <cstdint>
#include <functional>

#include "common/time.h"
#include "io/aside.h"
#include "io/clock.h"

namespace metasrv::server {

// What the calling thread has used of a processor so far.
[[nodiscard]] Duration ThreadCpuTime();

// Lets long work rest while the node takes many writes. A low priority is not enough: the writes wait for wake-ups,
// and those take longer on cores that are not idle.
class PacedAside final : public io::Aside {
 public:
  // `aside`, `loop` and `clock` outlive this, and this outlives the loop's run. `writes`: how many the node has taken
  // so far; called on the loop.
  PacedAside(io::Aside& aside, io::EventLoop& loop, const io::Clock& clock, std::function<std::uint64_t()> writes,
             std::function<Duration()> cpu_time = ThreadCpuTime);

  // On a busy node `then` comes late, so that a chain of work takes a twentieth of a core at most.
  void Run(io::Task work, io::Task then) override;

 private:
  [[nodiscard]] bool IsBusy(Instant now);

  io::Aside& aside_;
  io::EventLoop& loop_;
  const io::Clock& clock_;
  const std::function<std::uint64_t()> writes_;
  const std::function<Duration()> cpu_time_;
  // The last look at the writes.
  Instant looked_at_;
  std::uint64_t writes_seen_ = 0;
  bool is_busy_ = false;
};

}  // namespace metasrv::server
