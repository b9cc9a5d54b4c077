#pragma once

#include <functional>

#include "archive/bucket.h"
#include "archive/scratch_state.h"
#include "io/worker.h"

namespace metasrv::archive {

// Reads both objects of a full backup, and checks them against their names. Fills `state`, if there is one. `reader`
// parses the lines. `on_line` may be empty.
// Errors: those of ObjectReader; ScratchFailed().
[[nodiscard]] io::Result<void> ReadFull(const Bucket& bucket, const FullBackup& full, ScratchState* state,
                                        io::Worker& reader, const std::function<void()>& on_line = {});

// The store of a ScratchState has had a disk error, and knows the cause. The kind is kPoisoned.
[[nodiscard]] std::unexpected<io::Error> ScratchFailed();

}  // namespace metasrv::archive
