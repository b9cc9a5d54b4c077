#pragma once

#include <vector>

#include "io/real/log/log_recovery.h"

namespace metasrv::io {

// Every readable entry in the `files` of a corrupt log. Blank entries stand in for lost ones between them, which
// `options.on_loss` is told of unless the state contains them. The result must not be written to. Errors: kIo.
[[nodiscard]] Result<StoredLog> SalvageLog(const std::vector<SharedSegment>& files, const RecoveryOptions& options);

}  // namespace metasrv::io
