#pragma once

#include <cstdint>
#include <string_view>

#include "sm/cascade.h"
#include "sm/overlay.h"

// The three walks that can delete any number of records, as a bulk entry takes them. Each has the effect of its
// namesake in memory, but streams stored rows into the BulkEntry. It leaves a record to the Overlay if the command has
// changed that record or its link, or if a link is irregular or is treated as an ordinary record, which only imported
// data can cause. Requires: `state` has a BulkEntry.
namespace metasrv::sm {

// Requires: nothing has changed yet.
void SweepInBulk(Overlay& state, std::uint64_t time_ms);

[[nodiscard]] std::uint64_t DeleteKeysInBulk(Overlay& state, std::string_view prefix, std::uint64_t max);

// Removes the links of the owner `id` and its direct targets, and adds those that are owners to `owners`.
void DeleteTargetsInBulk(Overlay& state, std::uint64_t id, OwnerStack& owners);

}  // namespace metasrv::sm
