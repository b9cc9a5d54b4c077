#pragma once

#include <cstdint>
#include <map>

#include "common/ids.h"
#include "common/time.h"
#include "consensus/options.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kLeadersMakeWay = {
    "a leader that can not serve makes way",
    "A leader steps down soon when no majority answers it, or when its disk is full.",
    "Ongaro's thesis, §6.2; docs/internals/storage.md, Full disks"};

// Looks at each leader once per heartbeat. Only looks count, not the time between them: a paused leader can not step
// down. All moments are by the leader's own clock.
class MakingWay {
 public:
  // How a leader is at one look.
  struct Condition {
    bool hears_quorum = true;   // it has within an election timeout
    bool has_committed = true;  // in its term
    std::uint64_t free_bytes = UINT64_MAX;
    std::uint64_t space_change_count = 0;  // of its disk
  };

  explicit MakingWay(Verdict& verdict) : verdict_(verdict) {}

  // `node` has another role, term or membership.
  void Forget(NodeId node) { leaders_.erase(node); }
  // Whether it is time for the next look.
  [[nodiscard]] bool IsDue(NodeId leader, Instant now, const RaftOptions& options) const;
  // Requires: IsDue.
  void OnLeads(NodeId leader, Instant now, const RaftOptions& options, const Condition& condition);

 private:
  struct Looks {
    Instant last;
    Duration unheard;  // a heartbeat for each look in a row
    Duration full;
    std::uint64_t space_change_count = 0;
  };

  Verdict& verdict_;
  std::map<NodeId, Looks> leaders_;
};

}  // namespace metasrv::sim
