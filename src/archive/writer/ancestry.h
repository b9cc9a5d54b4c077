#pragma once

#include <optional>

#include "archive/catalog.h"
#include "sm/store.h"

namespace metasrv::archive {

// Returns the parent to record in the origin of the cluster that has `state`, or nullopt if the cluster began empty. An
// ancestor that was forked before it archived anything is skipped, because a reader could not follow the lineage
// through it. Blocks.
[[nodiscard]] io::Result<std::optional<Origin::Parent>> FindParent(io::ObjectStore& store, const sm::Reader& state);

// Returns the seq with which a restored cluster began. For any other cluster it returns the present seq. Blocks.
[[nodiscard]] std::uint64_t SeqBeforeOwnWrites(const sm::Reader& state);

// Returns true if the state is from a restore or an import, and a member runs at an address of the backup's cluster.
// `address` is that of `leader`, which has the state. Blocks.
[[nodiscard]] bool IsRestoredInPlace(const sm::Reader& state, NodeId leader, const Endpoint& address);

// Returns true if this cluster began with a restore to the end of the archive. That restore may have read a lagging
// copy of the archive, so any later writes in the archive are a loss, not the operator's choice. Blocks.
[[nodiscard]] bool IsRestoredToEnd(const sm::Reader& state);

}  // namespace metasrv::archive
