#pragma once

#include "archive/bucket.h"
#include "io/worker.h"
#include "restore/source.h"

namespace metasrv::restore {

// Reads both objects of a full backup, and checks their contents against their names. Loads the rows into `state`
// unless it is null. The worker `reader` decompresses and parses. `on_rows` may be empty.
// Errors: those of ObjectReader; ScratchFailed(); kIncompatible for content that needs a newer release.
[[nodiscard]] io::Result<void> ReadFull(const archive::Bucket& bucket, const archive::FullBackup& full,
                                        ScratchState* state, io::Worker& reader, const OnRows& on_rows = {});

}  // namespace metasrv::restore
