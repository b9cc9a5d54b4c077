#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "io/error.h"
#include "io/worker.h"
#include "restore/scratch_state.h"

namespace metasrv::restore {

// Reports progress: so many more rows are done.
using OnRows = std::function<void(std::uint64_t count)>;

// The state hash that the cluster had after an entry.
struct RecordedHash {
  LogIndex index;
  std::uint64_t hash = 0;
  std::string object;  // the name of the object that records the hash
};

// Consecutive log entries that a Source returns together.
struct Chunk {
  std::vector<TimedEntry> entries = {};   // a time of 0 is later replaced by the time in the command
  std::vector<RecordedHash> hashes = {};  // the hashes recorded at these entries, by ascending index
  std::string location = {};              // a phrase for error messages, such as " in the object 'NAME'"
};

// The input of a replay: a base state, and the log entries after it. A source serves only one replay.
class Source {
 public:
  virtual ~Source() = default;

  // Loads the base state. It is called once, before Next. `reader` may work ahead of this thread, and `on_rows` may be
  // empty.
  // Errors: the source's own; ScratchFailed().
  [[nodiscard]] virtual io::Result<void> LoadBase(ScratchState& state, io::Worker& reader, const OnRows& on_rows) = 0;
  // Returns the next entries, or an empty chunk at the end. It is called on the reader's thread.
  [[nodiscard]] virtual io::Result<Chunk> Next() = 0;
};

// Returns the kPoisoned error that reports a disk error in a ScratchState. The state's store knows the cause.
[[nodiscard]] inline std::unexpected<io::Error> ScratchFailed() {
  return std::unexpected(io::Error{io::ErrorKind::kPoisoned, "cannot write the temporary state of the replay"});
}

}  // namespace metasrv::restore
