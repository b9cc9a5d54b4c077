#pragma once

#include <rocksdb/status.h>

#include <functional>
#include <optional>
#include <string>

#include "io/error.h"
#include "io/real/state_layers.h"

namespace metasrv::io {

// What an installer needs of its store.
class InstallHost {
 public:
  using Done = std::move_only_function<void(bool ok)>;

  virtual ~InstallHost() = default;

  // On the loop. Queues the flush of earlier writes. From now on reads and writes use `generation`, whose rows are all
  // in the database.
  virtual void ShowGeneration(Generation generation) = 0;
  // On the loop; never blocks. Runs `job` on the store's thread, in order with flushes, also when the store closes.
  virtual void AddJob(std::move_only_function<void()> job) = 0;

  // On any thread. Calls `done(ok)` on the loop unless the store is gone. With `ok` the store also announces that more
  // of the state is durable.
  virtual void Report(Done done, bool ok) = 0;
  // On any thread. Fails the store for good (K6).
  virtual void Poison(const rocksdb::Status& status, const std::string& what) = 0;
  [[nodiscard]] virtual std::optional<Error> failure() const = 0;
};

}  // namespace metasrv::io
