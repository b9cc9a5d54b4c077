#pragma once

#include <optional>

#include "backup/archive/catalog.h"
#include "sm/store.h"

namespace metasrv::archive {

// The parent for the origin of the cluster that has `state`; none if it began empty. A cluster that was forked before
// it archived anything is skipped, because a reader could not follow the lineage through it. Blocks.
[[nodiscard]] io::Result<std::optional<Origin::Parent>> FindParent(io::ObjectStore& store, const sm::Reader& state);

// Whether the restore that began this cluster has taken all that it found in the archive. It may have read a copy that
// lagged, so later writes in the archive are then a loss, not the operator's choice. Blocks.
[[nodiscard]] bool IsRestoredToEnd(const sm::Reader& state);

}  // namespace metasrv::archive
