#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "io/error.h"
#include "io/real/state/engine.h"
#include "io/real/state/flush_queue.h"

namespace metasrv::io {

// What an installer needs of its store.
class InstallHost {
 public:
  using Done = std::move_only_function<void(bool ok)>;

  virtual ~InstallHost() = default;

  // On a worker. The generation as the engine has it now.
  [[nodiscard]] virtual std::shared_ptr<const FrozenRows> Freeze(Generation generation) const = 0;
  // On the loop. Queues the flush of earlier writes. From now on reads and writes use the generation of `base`, which
  // has all its rows.
  virtual void ShowGeneration(std::shared_ptr<const FrozenRows> base) = 0;
  // Its jobs also run when the store closes.
  [[nodiscard]] virtual FlushQueue& flushes() = 0;

  // On any thread. Calls `done(ok)` on the loop unless the store is gone. With `ok` the store also announces that more
  // of the state is durable.
  virtual void Report(Done done, bool ok) = 0;
  // On a worker. Fails the store for good (K6).
  virtual void Poison(Error error, std::string_view what) = 0;
  [[nodiscard]] virtual std::optional<Error> failure() const = 0;
};

}  // namespace metasrv::io
