#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "stores/log/log_directory.h"
#include "stores/log/stored_log.h"

namespace metasrv::stores {

struct RecoveryOptions {
  // The last entry that the durable state includes. Losing entries up to it is no error if the newest file is intact.
  std::optional<LogId> applied{};
  // If set, corruption is reported to this callback instead of failing, and the result is that of SalvageLog.
  std::function<void(const std::string& loss)> on_loss{};
};

// Reads the log from the disk without changing anything. A power cut can only tear the last write, and recovery ignores
// a torn write. Every other defect is corruption, which is never reported as a shorter log, because the node would then
// forget committed entries. Errors: kCorrupt, kIo.
[[nodiscard]] std::expected<StoredLog, io::Error> RecoverLog(const LogDirectory& directory,
                                                             const RecoveryOptions& options = {});

}  // namespace metasrv::stores
