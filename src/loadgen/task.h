#pragma once

#include <coroutine>
#include <exception>
#include <expected>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

namespace metasrv::loadgen {

// Thrown when a call fails or its reply is not the expected one. It ends the task and every task that awaits it.
class OperationFailed final : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

namespace task_detail {

template <class T>
struct Result {
  void return_value(T result) { value.emplace(std::move(result)); }
  T Take() { return *std::move(value); }
  std::optional<T> value;
};

template <>
struct Result<void> {
  void return_void() {}
  void Take() {}
};

}  // namespace task_detail

// The coroutine type with which the load generators write an operation of several dependent calls. A task starts when
// it is awaited, and runs on one event loop.
template <class T = void>
class [[nodiscard]] Task {
 public:
  struct promise_type;
  using Handle = std::coroutine_handle<promise_type>;

  struct ResumeCaller : std::suspend_always {
    std::coroutine_handle<> await_suspend(Handle ended) noexcept { return ended.promise().caller; }
  };
  struct promise_type : task_detail::Result<T> {
    Task get_return_object() { return Task(Handle::from_promise(*this)); }
    std::suspend_always initial_suspend() { return {}; }
    ResumeCaller final_suspend() noexcept { return {}; }
    void unhandled_exception() { error = std::current_exception(); }

    std::coroutine_handle<> caller;
    std::exception_ptr error;
  };

  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  ~Task() {
    if (handle_) handle_.destroy();
  }

  bool await_ready() const { return false; }
  Handle await_suspend(std::coroutine_handle<> caller) {
    handle_.promise().caller = caller;
    return handle_;
  }
  T await_resume() {
    if (handle_.promise().error) std::rethrow_exception(handle_.promise().error);
    return handle_.promise().Take();
  }

 private:
  explicit Task(Handle handle) : handle_(handle) {}
  Handle handle_;
};

using TaskOutcome = std::expected<void, std::string>;

// Starts `task` and calls `done` when it has ended. If the task threw OperationFailed, the outcome has that message.
void Spawn(Task<> task, std::function<void(const TaskOutcome&)> done);

}  // namespace metasrv::loadgen
