#pragma once

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "io/event_loop.h"

namespace metasrv::io {

// Does work that would hold up the event loop, one piece at a time, in order.
class Aside {
 public:
  virtual ~Aside() = default;
  // Runs `work` off the loop, then `then` on it. A loop that is stopping drops `then`. Thread-safe.
  virtual void Run(Task work, Task then) = 0;
};

// Runs `work()` on `aside`, and then `then(result)` on the loop. `work` must own what it uses. A caller that may end
// meanwhile wraps `then` in Lifetime::Guard.
template <class Work, class Then>
void Offload(Aside& aside, Work work, Then then) {
  const auto result = std::make_shared<std::optional<std::invoke_result_t<Work&>>>();
  aside.Run([result, work = std::move(work)]() mutable { result->emplace(work()); },
            [result, then = std::move(then)]() mutable { then(*std::move(*result)); });
}

}  // namespace metasrv::io
