#pragma once

#include <optional>

#include "lifecycle/step/effects.h"

// How a directory that has not moved finds its way into a fork of its cluster.
namespace metasrv::lifecycle {

// Returns the wait of a node whose cluster has forked without it. A directory with entries follows a fork only after
// `confirm-move`, because the fork may be a test on copies. `rejections` is as for JoinTargets.
[[nodiscard]] std::optional<Wait> FindLeftBehind(const Facts& facts, const JoinClient& joins,
                                                 const Rejections* rejections = nullptr);

}  // namespace metasrv::lifecycle
