#include "io/task.h"

namespace metasrv::io {

task_detail::Chain::~Chain() { first.destroy(); }

void task_detail::Chain::End(const TaskOutcome& outcome) {
  if (std::exchange(has_ended, true)) return;
  if (done) std::exchange(done, nullptr)(outcome);
}

bool Resume::is_awaited() const {
  const auto chain = chain_.lock();
  return chain && !chain->has_ended;
}

// The lock keeps the frames alive while they run, because a task may cause its own cancellation.
void Resume::operator()() const {
  if (const auto chain = chain_.lock(); chain && !chain->has_ended) task_.resume();
}

void TaskOwner::Start(Task<> task, Done done) {
  Cancel();
  chain_ = std::make_shared<task_detail::Chain>();
  chain_->done = std::move(done);
  task.handle_.promise().chain = chain_.get();
  chain_->first = std::exchange(task.handle_, nullptr);
  Resume(*chain_, chain_->first)();
}

void TaskOwner::Cancel() {
  if (chain_) std::exchange(chain_, nullptr)->has_ended = true;
}

}  // namespace metasrv::io
