#pragma once

#include <memory>
#include <string>

#include "stores/backend.h"
#include "stores/waiting_loop.h"

namespace metasrv::stores {

// The log and the state of a node that does not run, opened without any change to its directory.
class SavedData {
 public:
  // Errors: those of the stores.
  [[nodiscard]] static io::Result<std::unique_ptr<SavedData>> Open(const Backend& backend, const io::DataPaths& paths);
  // Opens what is readable of corrupt stores, and tells `on_loss` what is not. A corrupt state is left out if the log
  // replaces it. Errors: kIo.
  [[nodiscard]] static io::Result<std::unique_ptr<SavedData>> Salvage(const Backend& backend,
                                                                      const io::DataPaths& paths,
                                                                      const OnLoss& on_loss);
  // The last entry of the durable state; none without a state. Errors: those of the state store.
  [[nodiscard]] static io::Result<std::optional<LogId>> LastApplied(const Backend& backend, const io::DataPaths& paths);

  [[nodiscard]] io::LogStore& log() { return *log_; }
  [[nodiscard]] const std::shared_ptr<const sm::Reader>& state() const { return state_; }
  [[nodiscard]] std::uint64_t rows_estimate() const { return rows_estimate_; }

 private:
  [[nodiscard]] io::Result<void> OpenState(const Backend& backend, const io::DataPaths& paths);
  [[nodiscard]] io::Result<void> SalvageState(const Backend& backend, const io::DataPaths& paths,
                                              const OnLoss& on_loss);
  // The log has every entry that the state was made of.
  [[nodiscard]] io::Result<bool> HasWholeLog() const;

  WaitingLoop loop_;
  std::unique_ptr<io::StateStore> store_;  // null: there is none, or it is salvaged
  std::shared_ptr<const sm::Reader> state_;
  std::uint64_t rows_estimate_ = 0;
  std::unique_ptr<io::LogStore> log_;
};

}  // namespace metasrv::stores
