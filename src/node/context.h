#pragma once

#include <memory>
#include <string>
#include <utility>

#include "common/prng.h"
#include "io/lifetime.h"
#include "node/node.h"

namespace metasrv::node {

// One timer that a component owns: setting replaces, destruction forgets.
class Timer {
 public:
  explicit Timer(io::EventLoop& loop) : loop_(loop) {}
  ~Timer() { Cancel(); }
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  void Set(Instant at, io::Closure task) {
    Cancel();
    at_ = at;
    id_ = loop_.RunAt(at, [this, task = std::move(task)]() mutable {
      id_ = 0;
      task();
    });
  }

  // Sets the timer unless it already fires at or before `at`.
  void SetAtLatest(Instant at, io::Closure task) {
    if (id_ == 0 || at < at_) Set(at, std::move(task));
  }

  [[nodiscard]] bool is_set() const { return id_ != 0; }

  void Cancel() {
    if (id_ != 0) loop_.Cancel(std::exchange(id_, 0));
  }

 private:
  io::EventLoop& loop_;
  io::TimerId id_ = 0;
  Instant at_;
};

class BackgroundBudget;

// What every part of one node may use. Outlives the parts.
struct Context {
  NodeOptions options;  // options.raft.id is the effective id
  Environment env;
  io::Lifetime lifetime;
  std::shared_ptr<BackgroundBudget> budget{};  // a PacedExecutor may outlive the node
  ClusterId cluster{};                         // that the data directory is bound to; 0: none yet

  [[nodiscard]] NodeId id() const { return options.raft.id; }
  // Names this process; never 0.
  [[nodiscard]] std::uint64_t life() const { return Prng(env.random_seed).Fork("life").Next() | 1U; }
  [[nodiscard]] Instant Now() const { return env.clock.Now(); }
  void Info(std::string text) const { Emit({TraceKind::kInfo, 0, 0, std::move(text)}); }
  void Warn(std::string text) const { Emit({TraceKind::kWarning, 0, 0, std::move(text)}); }
  void Emit(const TraceEvent& event) const { env.trace.Emit(id(), event); }
  // Destroys `garbage` on the apply thread, behind the work that is queued there.
  void Discard(auto garbage) const {
    env.aside.Run([garbage = std::move(garbage)] {}, [] {});
  }
  // `stage` began at `start` and has just ended.
  void Measure(Stage stage, Instant start) const { env.trace.Measure(id(), stage, id(), Now() - start); }
};

}  // namespace metasrv::node
