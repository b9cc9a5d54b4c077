#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "backup/restore/scratch_state.h"
#include "io/error.h"
#include "io/worker.h"

namespace metasrv::restore {

// The state hash that the cluster had after an entry.
struct RecordedHash {
  LogIndex index;
  std::uint64_t hash = 0;
  std::string object;  // that records it
};

// Some entries of a log.
struct Chunk {
  std::vector<TimedEntry> entries = {};   // a time of 0 is taken from the command
  std::vector<RecordedHash> hashes = {};  // at these entries, ascending
  std::string place = {};                 // for errors, such as " in the object 'NAME'"
};

// A base state, and the entries after it. One replay reads it.
class Source {
 public:
  virtual ~Source() = default;

  // Called once, first. `reader` may work ahead of this thread. `on_row` shows progress.
  // Errors: also ScratchFailed().
  [[nodiscard]] virtual io::Result<void> LoadBase(ScratchState& state, io::Worker& reader,
                                                  const std::function<void()>& on_row) = 0;
  // The entries that follow the last ones; none at the end. Called on the reader's thread.
  [[nodiscard]] virtual io::Result<Chunk> Next() = 0;
};

// The store of a ScratchState has had a disk error, and knows the cause. The kind is kPoisoned.
[[nodiscard]] inline std::unexpected<io::Error> ScratchFailed() {
  return std::unexpected(io::Error{io::ErrorKind::kPoisoned, "cannot write the temporary state of the replay"});
}

}  // namespace metasrv::restore
