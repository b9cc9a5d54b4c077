#pragma once

#include <functional>

#include "archive/bucket.h"
#include "io/worker.h"
#include "replay/source.h"

namespace metasrv::replay {

// Reads both objects of a full backup, and checks them against their names. Fills `state`, if there is one. `reader`
// parses the lines. `on_line` may be empty.
// Errors: those of ObjectReader; ScratchFailed().
[[nodiscard]] io::Result<void> ReadFull(const archive::Bucket& bucket, const archive::FullBackup& full,
                                        ScratchState* state, io::Worker& reader,
                                        const std::function<void()>& on_line = {});

}  // namespace metasrv::replay
