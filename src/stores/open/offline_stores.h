#pragma once

#include <memory>

#include "stores/backend.h"
#include "stores/open/waiting_loop.h"

namespace metasrv::stores {

// The log and state stores of a stopped node, open for writing. Their completions run on a private event loop, on the
// caller's thread while it waits.
class OfflineStores {
 public:
  // Errors: those of the stores.
  [[nodiscard]] static io::Result<std::unique_ptr<OfflineStores>> Open(const Backend& backend, const DataPaths& paths);

  [[nodiscard]] io::LogStore& log() { return *log_; }
  [[nodiscard]] StateStore& state() { return *state_; }
  // Requires: the state store has failed.
  [[nodiscard]] io::Error state_failure() const { return state_->failure().value_or(io::Error{}); }
  [[nodiscard]] WaitingLoop& loop() { return loop_; }

  // Writes `last`, and waits until it and all earlier writes are durable in both stores.
  [[nodiscard]] io::Result<void> WriteAndSync(io::LogBatch last);

 private:
  WaitingLoop loop_;
  std::unique_ptr<io::LogStore> log_;
  std::unique_ptr<StateStore> state_;
};

}  // namespace metasrv::stores
