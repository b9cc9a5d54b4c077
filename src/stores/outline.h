#pragma once

#include <map>
#include <optional>
#include <string>

#include "common/ids.h"
#include "sm/store.h"
#include "stores/backend.h"

// The repair of a corrupt state beside an intact log (docs/decisions/0045). The node runs on an outline of its state in
// DataPaths::fetched until the leader's snapshot has replaced that. All calls but OutlineOf block.
namespace metasrv::stores {

// The rows that a node needs in order to vote and to store entries: last applied entry, membership and node table.
using Outline = std::map<std::string, std::string>;

[[nodiscard]] Outline OutlineOf(const sm::Reader& state);
// `meta`: a df_meta. Atomic and durable. Errors: kIo, kNoSpace.
[[nodiscard]] io::Result<void> WriteOutline(io::FileSystem& files, const std::string& meta, const Outline& outline);
// None if it is absent or corrupt. Errors: kIo.
[[nodiscard]] io::Result<std::optional<Outline>> ReadOutline(io::FileSystem& files, const std::string& meta);

// Makes `outline` a state that is quarantined for `reason`. It contains at least the entries up to `purged`. Returns
// the paths with that state. Requires: DataSwap::Begin for the state. Errors: those of the state store.
[[nodiscard]] io::Result<io::DataPaths> CreateOutlinedState(const Backend& backend, io::DataPaths paths,
                                                            Outline outline, const std::optional<LogId>& purged,
                                                            const std::string& reason);

// `paths`, with the fetched state in the place of the corrupt one if it is complete. Errors: kIo, kIncompatible.
[[nodiscard]] io::Result<io::DataPaths> WithFetchedState(const Backend& backend, const io::DataPaths& paths);

}  // namespace metasrv::stores
