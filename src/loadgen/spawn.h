#pragma once

#include <memory>
#include <utility>

#include "io/task.h"

namespace metasrv::loadgen {

// An operation of several dependent calls is a task. It aborts if a call fails or its reply is not the expected one.
using io::Abort;
using io::Task;
using io::TaskOutcome;

// Runs `task`, which owns itself until it has ended, and then calls `done`.
inline void Spawn(Task<> task, io::TaskOwner::Done done) {
  const auto owner = std::make_shared<io::TaskOwner>();
  owner->Start(std::move(task), [owner, done = std::move(done)](const TaskOutcome& outcome) mutable { done(outcome); });
}

}  // namespace metasrv::loadgen
