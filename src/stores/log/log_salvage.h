#pragma once

#include <vector>

#include "stores/log/log_recovery.h"

namespace metasrv::stores {

// Recovers every readable entry from the `files` of a corrupt log. Blank entries replace the lost ones in between. Each
// loss is reported to `options.on_loss`, unless the state includes those entries. The result must not be written to.
// Errors: kIo.
[[nodiscard]] io::Result<StoredLog> SalvageLog(const std::vector<SharedSegment>& files, const RecoveryOptions& options);

}  // namespace metasrv::stores
