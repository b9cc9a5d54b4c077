#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "backup/archive/catalog.h"
#include "backup/restore/source.h"

namespace metasrv::restore {

// Each member may be empty.
struct Observer {
  std::function<void()> on_row = {};     // of the base state
  std::function<void()> on_loaded = {};  // the base state is complete
  ScratchState::OnApplied on_applied = {};
};

// Where a replay has arrived.
struct Replayed {
  LogIndex index;
  WallMillis time;  // of the newest command; 0: the state has none
  std::uint64_t seq = 0;
  std::uint64_t state_hash = 0;
  std::uint64_t hashes_compared = 0;
  // The first objects that record another state hash than the replay had there. If a later hash matched, the leader
  // that wrote them had a corrupt state, and the replay is right.
  std::vector<std::string> mismatches;
  bool has_last_hash_matched = true;
};

// Loads the base of `source` into `state`, and applies its entries up to the time or index of `until`. Time comes from
// the entries, so the result is the state that the cluster had. `reader` reads and parses ahead of this thread.
// Errors: those of `source`; ScratchFailed(); kIncompatible for a command that this version does not know. After an
// error of Source::Next the state is that of the entries before it; after any other it is undefined.
[[nodiscard]] io::Result<Replayed> Replay(Source& source, const archive::Target& until, ScratchState& state,
                                          io::Worker& reader, const Observer& observer = {});

}  // namespace metasrv::restore
