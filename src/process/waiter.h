#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/exit.h"

namespace metasrv {

// What the main thread of the server waits for: the node's events and the signal to stop. Thread-safe. The first of a
// failure and a stop request decides how the process exits.
class Waiter {
 public:
  // The steps of a start, in their order.
  enum class Step { kNone, kBootstrapEnded, kRegistered };

  // The main thread prints `line`: standard output may block, and the event loop must not.
  void Progress(std::string line) {
    const std::lock_guard lock(mutex_);
    lines_.push_back(std::move(line));
    changed_.notify_all();
  }

  void Reached(Step step) {
    const std::lock_guard lock(mutex_);
    reached_ = step;
    changed_.notify_all();
  }

  void Failed(const node::Exit& exit) {
    const std::lock_guard lock(mutex_);
    if (!has_ended()) failure_ = exit;
    changed_.notify_all();
  }

  // False: the main thread is still opening or recovering the stores, and will not see the request soon.
  [[nodiscard]] bool RequestStop() {
    const std::lock_guard lock(mutex_);
    if (!is_waiting_) return false;
    stop_requested_ = true;
    changed_.notify_all();
    return true;
  }

  // The main thread handles stop requests from now on.
  void BeginWaiting() {
    const std::lock_guard lock(mutex_);
    is_waiting_ = true;
  }

  // Prints the progress meanwhile. False: the node failed or was asked to stop first.
  [[nodiscard]] bool WaitFor(Step step, const std::function<void(const std::string& line)>& print) {
    std::unique_lock lock(mutex_);
    while (true) {
      changed_.wait(lock, [&] { return !lines_.empty() || reached_ >= step || has_ended(); });
      if (lines_.empty()) return !has_ended();
      const std::vector<std::string> lines = std::exchange(lines_, {});
      lock.unlock();
      for (const std::string& line : lines) print(line);
      lock.lock();
    }
  }

  // The failure; none after a stop request.
  [[nodiscard]] std::optional<node::Exit> WaitEnd() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return has_ended(); });
    return failure_;
  }

  // Forgets the events of a node that is gone, before another one starts. False: a stop was requested meanwhile.
  [[nodiscard]] bool Reset() {
    const std::lock_guard lock(mutex_);
    if (stop_requested_) return false;
    is_waiting_ = false;
    reached_ = Step::kNone;
    failure_.reset();
    lines_.clear();
    return true;
  }

 private:
  [[nodiscard]] bool has_ended() const { return failure_ || stop_requested_; }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_waiting_ = false;
  Step reached_ = Step::kNone;
  bool stop_requested_ = false;
  std::optional<node::Exit> failure_;
  std::vector<std::string> lines_;
};

}  // namespace metasrv
