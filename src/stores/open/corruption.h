#pragma once

#include <optional>
#include <string>
#include <utility>

#include "common/remedy.h"
#include "sm/epochs.h"
#include "stores/backend.h"
#include "stores/open/repair_record.h"

// Records and examines the corruption of a data directory's stores (docs/decisions/0045). Every call blocks.
namespace metasrv::stores {

// Why a data directory cannot be opened, with the advice for the operator.
struct OpenError : io::Error {
  // NOLINTNEXTLINE(google-explicit-constructor): most errors of the stores imply no remedy
  OpenError(io::Error cause, Remedy advice = {}) : io::Error(std::move(cause)), remedy(std::move(advice)) {}

  Remedy remedy;
};
template <class Value>
using Opened = std::expected<Value, OpenError>;

// Called by a process that has found corruption and is about to exit. If other voters can repair the state, it leaves a
// note that makes the next start distrust the state. Returns the advice for the operator. Thread-safe.
[[nodiscard]] Remedy NoteCorruption(io::FileSystem& files, const std::string& raft_dir, const std::string& corruption);

// Returns the note that NoteCorruption has left in the df_meta folder `meta`, if any. Errors: kIo.
[[nodiscard]] io::Result<std::optional<std::string>> ReadCorruption(io::FileSystem& files, const std::string& meta);

// Returns whether a log with `epochs` contains everything that is readable in the corrupt df_meta folder `meta`.
// Errors: kIo; kCorrupt if no entry is readable, so that the extent of the data is unknown.
[[nodiscard]] io::Result<bool> IsCoveredBy(const sm::Epochs& epochs, const Backend& backend, const std::string& meta);

}  // namespace metasrv::stores
