#pragma once

#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include "io/event_loop.h"
#include "io/executor.h"
#include "io/task.h"

// These functions let a Task wait. It always continues in a closure that the loop runs, and so never inside the call of
// another component.
namespace metasrv::io {

// Lets the loop run what has been posted so far.
[[nodiscard]] inline auto Yield(EventLoop& loop) {
  return Suspend([&loop](const Resume& resume) { loop.Post(resume); });
}

[[nodiscard]] inline auto SleepUntil(EventLoop& loop, Instant at) {
  return Suspend([&loop, at](const Resume& resume) { loop.RunAt(at, resume); });
}

// Runs `work()` on `executor`, and returns its result. A cancellation does not stop `work`, so it must own its data.
template <class Work, class Value = std::invoke_result_t<Work&>>
Task<Value> InBackground(Executor& executor, Work work) {
  std::optional<Value> result;
  co_await Suspend([&](const Resume& resume) {
    Offload(executor, std::move(work), [&result, resume](Value value) {
      if (resume.is_awaited()) result.emplace(std::move(value));
      resume();
    });
  });
  co_return *std::move(result);
}

// Calls `begin(done)`, and returns the argument of `done`. Any thread may call `done`, at most once.
template <class Value = std::monostate, class Begin>
Task<Value> AwaitCallback(EventLoop& loop, Begin begin) {
  std::optional<Value> result;
  co_await Suspend([&](const Resume& resume) {
    begin([&loop, &result, resume](Value value = {}) {
      loop.Post([&result, resume, value = std::move(value)]() mutable {
        if (resume.is_awaited()) result.emplace(std::move(value));
        resume();
      });
    });
  });
  co_return *std::move(result);
}

}  // namespace metasrv::io
