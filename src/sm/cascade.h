#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sm/overlay.h"

// Cascade deletion (kv-semantics.md §16). An owner is a record with an id. A target is a record with an owner's id, and
// has a link (cascade_keys.h). The entry that removes an owner also removes its targets, and theirs.
namespace metasrv::sm {

// Sets the record of `key`, or removes it. Then it moves the key's link if its owner has changed, and ends its cascade
// if it was an owner and is gone. Returns the record that was there. `time_ms` is the entry's time.
SharedRecord ReplaceAndCascade(Overlay& state, std::string_view key, const SharedRecord& next, std::uint64_t time_ms);
inline void DeleteAndCascade(Overlay& state, std::string_view key) { ReplaceAndCascade(state, key, nullptr, 0); }

// Removes the first records whose key starts with `prefix`, ascending and at most `max`. Returns how many there were at
// the start, because a cascade may remove one of them before its turn.
[[nodiscard]] std::uint64_t DeleteKeys(Overlay& state, std::string_view prefix, std::uint64_t max = UINT64_MAX);

// The ids of removed owners whose targets are still to be removed. The last one comes first.
using OwnerStack = std::vector<std::uint64_t>;

// Removes the targets and links of the owner `id`, and all below them.
void EndCascade(Overlay& state, std::uint64_t id);

// Removes the link `key` of the owner `id` if it exists, and before it the target if that is bound to this owner.
void DeleteTargetAndLink(Overlay& state, std::uint64_t id, std::string_view key, OwnerStack& owners);

}  // namespace metasrv::sm
