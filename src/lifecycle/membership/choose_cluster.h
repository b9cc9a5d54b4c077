#pragma once

#include "lifecycle/step/effects.h"

namespace metasrv::lifecycle {

// Binds a directory without entries to the cluster that its probes have found, and returns whether it has. Such a
// directory has nothing to lose, so it may choose again. It chooses no address of `rejections`.
[[nodiscard]] bool ChooseCluster(const Facts& facts, Output& out, const Rejections& rejections = {});

}  // namespace metasrv::lifecycle
