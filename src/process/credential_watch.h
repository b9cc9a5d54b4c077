#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "config/config.h"
#include "io/real/daemon/file_watch.h"
#include "server/options.h"

namespace metasrv {

// Reads the configuration as the start has done. Errors: a message for the operator.
using ConfigLoader = std::function<std::expected<config::Config, std::string>()>;

// Follows the logins, admin tokens and raft secrets in the configuration file, and in the files that it names. All
// other settings stay as they were at the start. Thread-safe.
class CredentialWatch {
 public:
  // Runs on the thread of the watch, and must not block.
  using Listener = std::function<void(server::AccessUpdate update)>;

  // Requires: `config` is valid, and `load` has returned it.
  CredentialWatch(const config::Config& config, ConfigLoader load);

  // Returns the configuration with the credentials in use, and reports each later change to `listener`, which may be
  // empty. The previous listener is not called any more.
  config::Config Subscribe(Listener listener);
  // Returns why the credentials on disk are not in use, or nullopt if they are.
  [[nodiscard]] std::optional<std::string> problem() { return files_ ? files_->problem() : std::nullopt; }

 private:
  struct Shared;

  const std::shared_ptr<Shared> shared_;
  std::optional<io::FileWatch> files_;  // unset if there is nothing to reload
};

}  // namespace metasrv
