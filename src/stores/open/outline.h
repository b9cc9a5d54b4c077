#pragma once

#include <map>
#include <optional>
#include <string>

#include "common/ids.h"
#include "sm/store.h"
#include "stores/backend.h"

// Supports the repair of a corrupt state whose log is intact (docs/decisions/0045). The node runs on an *outline* of
// its state, in DataPaths::fetched, until the leader's snapshot has replaced it. All functions but OutlineOf block.
namespace metasrv::stores {

// The few rows of the state that a node needs in order to vote and to store entries: the last applied entry, the
// membership, the leader epochs and the node table.
using Outline = std::map<std::string, std::string>;

[[nodiscard]] Outline OutlineOf(const sm::Reader& state);
// Writes `outline` into the df_meta folder `meta`, atomically and durably. Errors: kIo, kNoSpace.
[[nodiscard]] io::Result<void> WriteOutline(io::FileSystem& files, const std::string& meta, const Outline& outline);
// Returns nullopt if the outline is absent or corrupt. Errors: kIo.
[[nodiscard]] io::Result<std::optional<Outline>> ReadOutline(io::FileSystem& files, const std::string& meta);

// Returns `outline` with the last applied entry of the corrupt state in `paths`, if that is readable and in `log`. The
// log's commit index may lag behind that entry, and a node protects only the entries that it knows to be committed
// (decision 0051). Errors: kIo, and those of the log.
[[nodiscard]] io::Result<Outline> WithSalvagedLastApplied(const Backend& backend, const DataPaths& paths,
                                                          const io::LogStore& log, Outline outline);

// Creates a state that holds only `outline`, and is quarantined for `reason`. Its last applied entry is at least
// `purged`. Returns `paths` with that state. Requires: DataSwap::Begin was called for the state. Errors: those of the
// state store.
[[nodiscard]] io::Result<DataPaths> CreateOutlinedState(const Backend& backend, DataPaths paths, Outline outline,
                                                        const std::optional<LogId>& purged, const std::string& reason);

// Returns `paths`, with the fetched state instead of the corrupt one if the fetched state is complete. Errors: kIo,
// kIncompatible.
[[nodiscard]] io::Result<DataPaths> WithFetchedState(const Backend& backend, const DataPaths& paths);

}  // namespace metasrv::stores
