#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "archive/bucket.h"
#include "archive/catalog.h"
#include "archive/full_reader.h"
#include "archive/scratch_state.h"
#include "io/worker.h"

namespace metasrv::archive {

// Each member may be empty.
struct ReplayObserver {
  std::function<void()> on_line = {};    // of the full backup
  std::function<void()> on_loaded = {};  // the full backup is in the state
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

// Loads the plan's full backup into `state`, and applies the log up to the plan's target. Time comes from the entries,
// so the result is the state that the cluster had. Errors: those of ReadFull, also for log objects; kCorrupt when a log
// object does not continue the entries before it; kIncompatible for a command that this version does not know. After an
// error in a log object the state is that of the entries before it; after any other it is undefined. `reader`
// reads and parses ahead of this thread.
[[nodiscard]] io::Result<Replayed> Replay(const Bucket& bucket, const Plan& plan, ScratchState& state,
                                          io::Worker& reader, const ReplayObserver& observer = {});

}  // namespace metasrv::archive
