#pragma once

#include <cstddef>
#include <cstdint>

#include "io/directory_record.h"

// What a start does with its data directory (docs/decisions/0045). `stores` reads the facts and carries out the plan;
// the model checker and the table in docs/internals/start.md use the same function.
namespace metasrv::lifecycle {

// What a start reads in a locked directory, without a write.
struct DirectoryFacts {
  bool is_upstream = false;           // the files are upstream's; the other facts do not apply
  bool has_fetched_state = false;     // a complete state from the leader lies beside the corrupt one
  bool has_noted_corruption = false;  // the last process met corruption while it ran
  bool has_failed_to_open = false;    // this start has met corruption in the stores
  bool knows_other_voters = false;
  std::size_t recent_repairs = 0;  // within 24 hours
  // The next three are read only if there is corruption, because the first one takes a pass over the log.
  bool has_log_and_outline = false;  // both are intact, so the node can vote without its state
  bool can_replace_state = false;    // no link or mount point prevents the rename
  bool can_replace_directory = false;
};

enum class OpenPlan : std::uint8_t {
  // After each of these two, the start reads the facts again.
  kConvert,
  kAdoptFetchedState,
  // The node runs. If kOpen meets corruption, the start reads the facts again.
  kOpen,
  kRefetchState,  // on its log and an outline, until the leader's state has arrived
  kRefill,        // on empty stores, until the other voters can do without the corrupt ones
  // The process exits, and the files stay as they are.
  kRefuseLastCopy,
  kRefuseRepeatedCorruption,
  kRefuseUnreplaceable,
};

// A disk that corrupts data more often within 24 hours must be replaced.
inline constexpr std::size_t kRepairsMax = 3;

[[nodiscard]] OpenPlan PlanOpen(const DirectoryFacts& facts);

// What a node that runs by `plan` cannot use of its directory.
[[nodiscard]] io::Corruption CorruptionOf(OpenPlan plan, const DirectoryFacts& facts);

}  // namespace metasrv::lifecycle
