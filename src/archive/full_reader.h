#pragma once

#include <cstdint>
#include <functional>

#include "archive/bucket.h"
#include "archive/scratch_state.h"

namespace metasrv::archive {

// Called for each line, with the bytes of the object that were fetched so far.
using OnLine = std::function<void(std::uint64_t fetched_bytes)>;

// Reads both objects of a full backup, and checks them against their names. Fills `state`, if there is one.
// Errors: those of ObjectReader; ScratchFailed().
[[nodiscard]] io::Result<void> ReadFull(const Bucket& bucket, const FullBackup& full, ScratchState* state,
                                        const OnLine& on_line);

// The store of a ScratchState has had a disk error, and knows the cause. The kind is kPoisoned.
[[nodiscard]] std::unexpected<io::Error> ScratchFailed();

}  // namespace metasrv::archive
