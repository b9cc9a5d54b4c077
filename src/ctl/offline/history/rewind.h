#pragma once

#include "ctl/offline/history/live_cluster.h"
#include "ctl/offline/history/undo_plan.h"

namespace metasrv::ctl {

// Plans the undo that `refusal.rewind` names, if it names one. Appends it to the advice if it passes its check against
// `cluster`, and changes only that table. Requires: `timeline` is selected as for the refused undo.
void AdviseRewind(Timeline& timeline, LiveCluster& cluster, const UndoPlan::Limits& limits, const Terminal& terminal,
                  Refusal& refusal);

}  // namespace metasrv::ctl
