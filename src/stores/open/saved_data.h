#pragma once

#include <memory>
#include <string>

#include "stores/backend.h"
#include "stores/open/waiting_loop.h"

namespace metasrv::stores {

// The log and the state of a stopped node, opened without any change to its directory.
class SavedData {
 public:
  // Errors: those of the stores.
  [[nodiscard]] static io::Result<std::unique_ptr<SavedData>> Open(const Backend& backend, const DataPaths& paths);
  // Opens whatever is readable of corrupt stores, and reports each loss to `on_loss`. A corrupt state is omitted if
  // replaying the log reproduces it. Errors: kIo.
  [[nodiscard]] static io::Result<std::unique_ptr<SavedData>> Salvage(const Backend& backend, const DataPaths& paths,
                                                                      const OnLoss& on_loss);
  // Returns the last applied entry of the durable state, or nullopt if there is no state. Errors: those of the state
  // store.
  [[nodiscard]] static io::Result<std::optional<LogId>> LastApplied(const Backend& backend, const DataPaths& paths);

  [[nodiscard]] io::LogStore& log() { return *log_; }
  [[nodiscard]] const std::shared_ptr<const sm::Reader>& state() const { return state_; }
  [[nodiscard]] std::uint64_t rows_estimate() const { return rows_estimate_; }

 private:
  [[nodiscard]] io::Result<void> OpenState(const Backend& backend, const DataPaths& paths);
  [[nodiscard]] io::Result<void> SalvageState(const Backend& backend, const DataPaths& paths, const OnLoss& on_loss);
  // Returns whether the log has every entry from which the state was built.
  [[nodiscard]] io::Result<bool> HasWholeLog() const;

  WaitingLoop loop_;
  std::unique_ptr<StateStore> store_;  // null if there is no state, or if it was salvaged
  std::shared_ptr<const sm::Reader> state_;
  std::uint64_t rows_estimate_ = 0;
  std::unique_ptr<io::LogStore> log_;
};

}  // namespace metasrv::stores
