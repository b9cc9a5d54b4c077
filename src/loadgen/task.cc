#include "loadgen/task.h"

namespace metasrv::loadgen {
namespace {

// A coroutine that starts at once and frees itself.
struct Detached {
  struct promise_type {
    Detached get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
};

Detached RunDetached(Task<> task, std::function<void(const TaskOutcome&)> done) {
  TaskOutcome outcome;
  try {
    co_await std::move(task);
  } catch (const OperationFailed& failure) {
    outcome = std::unexpected(failure.what());
  }
  done(outcome);
}

}  // namespace

void Spawn(Task<> task, std::function<void(const TaskOutcome&)> done) { RunDetached(std::move(task), std::move(done)); }

}  // namespace metasrv::loadgen
