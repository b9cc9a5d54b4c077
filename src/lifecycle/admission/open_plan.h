#pragma once

#include <cstddef>
#include <cstdint>

#include "io/directory_record.h"

// Decides what a start does with its data directory (docs/decisions/0045). The `stores` layer reads the facts and
// carries out the plan. The model checker and the table in docs/internals/start.md use the same function.
namespace metasrv::lifecycle {

// What a start finds in its locked data directory, before it writes anything.
struct DirectoryFacts {
  bool is_upstream = false;           // the files are in upstream's format; the other facts do not apply
  bool has_fetched_state = false;     // a complete state from the leader is stored next to the corrupt one
  bool has_noted_corruption = false;  // the previous process found corruption while it ran
  bool has_failed_to_open = false;    // this start has found corruption when it opened the stores
  bool knows_other_voters = false;
  std::size_t recent_repairs = 0;  // the number of repairs in the last 24 hours
  // The next three facts are read only if there is corruption, because the first needs a pass over the whole log.
  // The log and the state's outline (stores/open/outline.h) are intact, so the node can vote without its state.
  bool has_log_and_outline = false;
  bool can_replace_state = false;  // no symbolic link or mount point prevents renaming the state's folder
  bool can_replace_directory = false;
};

enum class OpenPlan : std::uint8_t {
  // After each of the next two plans, the start reads the facts again.
  kConvert,            // convert upstream's files
  kAdoptFetchedState,  // replace the corrupt state by the fetched one
  // With the next three plans the node runs. If kOpen finds corruption, the start reads the facts again.
  kOpen,
  kRefetchState,  // run on the log and the state's outline, until the leader's snapshot has arrived
  kRefill,        // run on empty stores, until the other voters can do without the corrupt ones
  // With the remaining plans the process exits, and leaves the files unchanged.
  kRefuseLastCopy,  // no other voter is known to have the data
  kRefuseRepeatedCorruption,
  kRefuseUnreplaceable,  // the corrupt files cannot be renamed
};

// After this many repairs within 24 hours, the node refuses another one, and the disk must be replaced.
inline constexpr std::size_t kRepairsMax = 3;

[[nodiscard]] OpenPlan PlanOpen(const DirectoryFacts& facts);

// Returns which part of its directory a node that runs by `plan` cannot use.
[[nodiscard]] io::Corruption CorruptionOf(OpenPlan plan, const DirectoryFacts& facts);

}  // namespace metasrv::lifecycle
