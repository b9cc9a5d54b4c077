#pragma once

#include "sim/base/verdict.h"
#include "sim/checkers/invariants/node_view.h"
#include "sim/storage/log_image.h"

namespace metasrv::sim {

inline constexpr Property kDurableIsSynced = {"durable means synced",
                                              "An entry that a node takes for durable is one that its disk has synced.",
                                              "docs/internals/storage.md, K2"};

// Checks that the entries before `durable_end`, which the node treats as durable, are in `synced`, the fsynced part of
// its log.
void CheckDurableEnd(const NodeView& view, LogIndex durable_end, const LogImage& synced, Verdict& verdict);

}  // namespace metasrv::sim
