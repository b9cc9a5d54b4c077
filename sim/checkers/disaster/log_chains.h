#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "consensus/types.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kAcknowledgedIsStored = {
    "a node stores what it acknowledges",
    "Whatever became of the disks, a follower acknowledges only entries that it stores, with the leader's content.",
    "docs/decisions/0051"};
inline constexpr Property kOneHistoryIsServed = {"connected nodes serve one history",
                                                 "Whatever became of the disks, a node reads only from its leader's "
                                                 "history, and nodes that reach each other share one.",
                                                 "docs/decisions/0051"};

// Represents the content of every machine's log, from index 0 on and including purged entries, as a chain of hashes.
// DisasterCheck compares these chains and not log ids, because after a rollback two different entries may have the same
// id.
class LogChains {
 public:
  // Identifies a state by its last applied entry and the checksum of its rows.
  using State = std::pair<LogId, std::uint64_t>;

  explicit LogChains(Verdict& verdict) : verdict_(verdict) {}

  // Rebuilds the chain of `machine`, which starts from `state` or has installed it. `later_entries` are the entries of
  // its log after that state.
  void Reset(NodeId machine, const std::optional<State>& state, std::span<const Entry> later_entries);
  // Registers `state` as the beginning of a new history, which shares no entry with any other.
  void BeginWith(const State& state);
  // Registers a state that a starting node has found on its disk. It may be unknown, if a crash came between a durable
  // bulk write and its report. It is then assigned to the newest entry with its log id.
  void OnFound(const State& state);
  // Appends `entry` to the chain of `machine`, replacing all entries from its index on.
  void OnAppended(NodeId machine, const Entry& entry);
  void OnApplied(NodeId machine, const State& state);

  // Checks that `other` has the same first `end` entries as `machine`, which has acknowledged them or served a read
  // from them.
  void ExpectPrefix(const Property& property, NodeId machine, LogIndex end, NodeId other);

 private:
  using Hash = std::uint64_t;

  Verdict& verdict_;
  std::map<NodeId, std::vector<Hash>> chains_;
  std::map<Hash, Hash> previous_;  // The predecessor of each hash; 0 for the first entry.
  std::map<State, Hash> states_;   // The hash of each state's last applied entry.
  std::map<LogId, Hash> newest_with_id_;
};

}  // namespace metasrv::sim
