#pragma once

#include <coroutine>
#include <exception>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

// A Task is a coroutine on one event loop, for a procedure that reads from top to bottom. It starts when another task
// awaits it, or when a TaskOwner starts it. io/await.h has the things that it can wait for.
//
// A task's frame keeps copies of its parameters, but not what they refer to.
namespace metasrv::io {

using TaskOutcome = std::expected<void, std::string>;

namespace task_detail {

// The state that a started task shares with all the tasks that it awaits.
struct Chain : std::enable_shared_from_this<Chain> {
  ~Chain();
  void End(const TaskOutcome& outcome);

  std::coroutine_handle<> first;
  std::move_only_function<void(const TaskOutcome&)> done;
  bool has_ended = false;  // also by a cancellation
};

struct Promise {
  struct ReturnToCaller : std::suspend_always {
    template <class Own>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<Own> ended) noexcept {
      Promise& promise = ended.promise();
      if (!promise.caller) promise.chain->End({});
      return promise.chain->has_ended ? std::noop_coroutine() : promise.caller;
    }
  };
  std::suspend_always initial_suspend() { return {}; }
  ReturnToCaller final_suspend() noexcept { return {}; }
  void unhandled_exception() { std::terminate(); }

  Chain* chain = nullptr;
  std::coroutine_handle<> caller;
};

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

template <class T = void>
class [[nodiscard]] Task {
 public:
  struct promise_type : task_detail::Promise, task_detail::Result<T> {
    Task get_return_object() { return Task(std::coroutine_handle<promise_type>::from_promise(*this)); }
  };

  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  ~Task() {
    if (handle_) handle_.destroy();
  }

  bool await_ready() const { return false; }
  template <class Caller>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<Caller> caller) {
    handle_.promise().chain = caller.promise().chain;
    handle_.promise().caller = caller;
    if (caller.promise().chain->has_ended) return std::noop_coroutine();
    return handle_;
  }
  T await_resume() { return handle_.promise().Take(); }

 private:
  friend class TaskOwner;
  explicit Task(std::coroutine_handle<promise_type> handle) : handle_(handle) {}
  std::coroutine_handle<promise_type> handle_;
};

// Continues a suspended task, unless it has been cancelled. Any thread may copy it. Requires: it is called on the loop,
// and at most once.
class Resume {
 public:
  Resume(task_detail::Chain& chain, std::coroutine_handle<> task) : chain_(chain.weak_from_this()), task_(task) {}
  // Returns false after a cancellation, when the task's variables may be gone.
  [[nodiscard]] bool is_awaited() const;
  void operator()() const;

 private:
  std::weak_ptr<task_detail::Chain> chain_;
  std::coroutine_handle<> task_;
};

// `co_await Suspend(begin)` calls `begin(resume)`, which must arrange for a later call of that Resume.
template <class Begin>
struct Suspend : std::suspend_always {
  explicit Suspend(Begin with_begin) : begin(std::move(with_begin)) {}
  template <class Own>
  void await_suspend(std::coroutine_handle<Own> task) {
    if (!task.promise().chain->has_ended) begin(Resume(*task.promise().chain, task));
  }
  Begin begin;
};

// `co_await Abort(text)` ends the task and all that await it, with `text` as their error.
struct Abort : std::suspend_always {
  explicit Abort(std::string with_text) : text(std::move(with_text)) {}
  template <class Own>
  void await_suspend(std::coroutine_handle<Own> task) {
    task.promise().chain->End(std::unexpected(std::move(text)));
  }
  std::string text;
};

// Owns at most one task. Destroying the owner cancels that task, and a cancelled task is never resumed. If the task
// itself has caused its cancellation, it runs on to its next co_await, and is destroyed then.
class TaskOwner {
 public:
  using Done = std::move_only_function<void(const TaskOutcome&)>;

  TaskOwner() = default;
  ~TaskOwner() { Cancel(); }
  TaskOwner(const TaskOwner&) = delete;
  TaskOwner& operator=(const TaskOwner&) = delete;

  // Cancels the present task, and runs `task` until it first waits. `done` is called unless `task` is cancelled.
  void Start(Task<> task, Done done = {});
  void Cancel();

 private:
  std::shared_ptr<task_detail::Chain> chain_;
};

}  // namespace metasrv::io
