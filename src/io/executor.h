#pragma once

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "io/event_loop.h"

namespace metasrv::io {

// Runs jobs that would block the event loop in the background, one at a time and in order.
class Executor {
 public:
  virtual ~Executor() = default;
  // Runs `work` in the background, then `then` on the event loop. A loop that is stopping drops `then`. Thread-safe.
  virtual void Run(Closure work, Closure then) = 0;
};

// Runs `work()` on `executor`, and then `then(result)` on the event loop. `work` must own the data that it uses. A
// caller that may be destroyed meanwhile must wrap `then` in Lifetime::Guard.
template <class Work, class Then>
void Offload(Executor& executor, Work work, Then then) {
  const auto result = std::make_shared<std::optional<std::invoke_result_t<Work&>>>();
  executor.Run([result, work = std::move(work)]() mutable { result->emplace(work()); },
               [result, then = std::move(then)]() mutable { then(*std::move(*result)); });
}

}  // namespace metasrv::io
