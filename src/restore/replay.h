#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "restore/source.h"

namespace metasrv::restore {

// The progress callbacks of a replay. Each may be empty.
struct Observer {
  OnRows on_rows = {};                   // counts the rows of the base state
  std::function<void()> on_loaded = {};  // called when the base state is complete
  ScratchState::OnApplied on_applied = {};
};

// The point that a replay has reached, and the result of its state hash checks.
struct Replayed {
  LogIndex index;
  WallMillis time;  // the log time of the newest command; 0 if the state has applied no command
  std::uint64_t seq = 0;
  std::uint64_t state_hash = 0;
  std::uint64_t hashes_compared = 0;
  // The names of the first objects whose recorded state hash differs from the replay's. If a later hash matched, the
  // leader that wrote these objects had a corrupt state, and the replay is correct.
  std::vector<std::string> mismatches;
  bool has_last_hash_matched = true;
};

// Loads the base of `source` into `state`, and applies its entries up to the time or index of `until`. Time comes only
// from the entries, so the result is the state that the cluster had. `reader` reads and parses ahead of this thread.
// Errors: those of `source`; ScratchFailed(); kIncompatible for a command that this version does not know. After an
// error of Source::Next, the state contains the entries before the error. After any other error it is undefined.
[[nodiscard]] io::Result<Replayed> Replay(Source& source, const archive::Target& until, ScratchState& state,
                                          io::Worker& reader, const Observer& observer = {});

}  // namespace metasrv::restore
