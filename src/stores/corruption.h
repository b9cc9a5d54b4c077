#pragma once

#include <optional>
#include <string>
#include <utility>

#include "common/remedy.h"
#include "sm/epochs.h"
#include "stores/backend.h"
#include "stores/repair_record.h"

// What becomes of a data directory whose stores are corrupt (docs/decisions/0045). Every call blocks.
namespace metasrv::stores {

// Why a directory does not open.
struct OpenError : io::Error {
  // NOLINTNEXTLINE(google-explicit-constructor): most errors of the stores imply no remedy
  OpenError(io::Error cause, Remedy advice = {}) : io::Error(std::move(cause)), remedy(std::move(advice)) {}

  Remedy remedy;
};
template <class Value>
using Opened = std::expected<Value, OpenError>;

// For a process that has met corruption and is about to exit: tells the next start not to trust the state, if other
// voters can help. Thread-safe.
[[nodiscard]] Remedy NoteCorruption(io::FileSystem& files, const std::string& raft_dir, const std::string& corruption);

// What NoteCorruption has left in a df_meta. Errors: kIo.
[[nodiscard]] io::Result<std::optional<std::string>> ReadCorruption(io::FileSystem& files, const std::string& meta);

// Whether a log with `epochs` has everything that is readable in the corrupt df_meta `meta`. Errors: kIo; kCorrupt if
// nothing tells how far that data reaches.
[[nodiscard]] io::Result<bool> IsCoveredBy(const sm::Epochs& epochs, const Backend& backend, const std::string& meta);

}  // namespace metasrv::stores
