#pragma once

#include <vector>

#include "io/real/log/log_recovery.h"

namespace metasrv::io {

// Recovers every readable entry from the `files` of a corrupt log. Blank entries replace the lost ones in between. Each
// loss is reported to `options.on_loss`, unless the state includes those entries. The result must not be written to.
// Errors: kIo.
[[nodiscard]] Result<StoredLog> SalvageLog(const std::vector<SharedSegment>& files, const RecoveryOptions& options);

}  // namespace metasrv::io
