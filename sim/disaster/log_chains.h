#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "consensus/types.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kAcknowledgedIsStored = {
    "a node stores what it acknowledges",
    "Whatever became of the disks, a follower acknowledges only entries that it stores, with the leader's content.",
    "docs/decisions/0051"};
inline constexpr Property kOneHistoryIsServed = {"connected nodes serve one history",
                                                 "Whatever became of the disks, a node reads only from its leader's "
                                                 "history, and nodes that reach each other share one.",
                                                 "docs/decisions/0051"};

// The content of every machine's log from index 0 on, purged entries included, as a chain of hashes. It assumes nothing
// about ids, which two histories may share.
class LogChains {
 public:
  // Names the applied entries.
  using State = std::pair<LogId, std::uint64_t>;  // the last one, and the sum of the rows

  explicit LogChains(Verdict& verdict) : verdict_(verdict) {}

  // The machine starts from, or has installed, `state`. `behind`: the entries of its log that follow.
  void Reset(NodeId machine, const std::optional<State>& state, std::span<const Entry> behind);
  // A history begins with `state`, and shares no entry with any other.
  void BeginWith(const State& state);
  // A crash may come between a durable bulk write and its announcement. Then the id must tell the history.
  void OnFound(const State& state);
  // The entry replaces all from its index on.
  void OnAppended(NodeId machine, const Entry& entry);
  void OnApplied(NodeId machine, const State& state);

  // `machine` has acknowledged, or has served a read from, its first `end` entries. `other` must have the same.
  void ExpectPrefix(const Property& property, NodeId machine, LogIndex end, NodeId other);

 private:
  using Hash = std::uint64_t;

  Verdict& verdict_;
  std::map<NodeId, std::vector<Hash>> chains_;
  std::map<Hash, Hash> previous_;  // 0 before the first entry
  std::map<State, Hash> states_;
  std::map<LogId, Hash> newest_with_id_;
};

}  // namespace metasrv::sim
