#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "io/real/log/log_directory.h"
#include "io/real/log/stored_log.h"

namespace metasrv::io {

struct RecoveryOptions {
  // The last entry of the durable state. The loss of entries up to it is no error, if the newest file is whole.
  std::optional<LogId> applied{};
  // If set, it is told of corruption in place of an error. The result is then that of SalvageLog.
  std::function<void(const std::string& loss)> on_loss{};
};

// Reads a log as a disk has it, and changes nothing. Of what power cuts can leave, only the last write may be
// unfinished; it is as if it had never been begun. Everything else is damage, and damage is never answered as a shorter
// log. Errors: kCorrupt, kIo.
[[nodiscard]] std::expected<StoredLog, Error> RecoverLog(const LogDirectory& directory,
                                                         const RecoveryOptions& options = {});

}  // namespace metasrv::io
