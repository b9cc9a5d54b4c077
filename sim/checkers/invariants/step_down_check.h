#pragma once

#include <cstdint>
#include <map>

#include "common/ids.h"
#include "common/time.h"
#include "consensus/options.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kUnfitLeaderStepsDown = {
    "a leader that can not serve makes way",
    "A leader steps down soon when no majority answers it, or when its disk is full.",
    "Ongaro's thesis, §6.2; docs/internals/storage.md, Full disks"};

// Checks that a leader steps down when it has lost its quorum or its disk is full. It samples each leader once per
// heartbeat interval. It counts samples and not elapsed time, because a paused leader cannot step down. Times are by
// the leader's own clock.
class StepDownCheck {
 public:
  // The state of a leader in one sample.
  struct Condition {
    bool quorum_has_answered = true;  // A quorum has answered within the last election timeout.
    bool has_committed = true;        // The leader has committed an entry of its term.
    std::uint64_t free_bytes = UINT64_MAX;
    std::uint64_t space_change_count = 0;  // How often the free space of the disk has been changed.
  };

  explicit StepDownCheck(Verdict& verdict) : verdict_(verdict) {}

  // Restarts the count for `node`, whose role, term or membership has changed.
  void Forget(NodeId node) { leaders_.erase(node); }
  // Returns whether a heartbeat interval has passed since the last sample of `leader`.
  [[nodiscard]] bool IsDue(NodeId leader, Instant now, const RaftOptions& options) const;
  // Records a sample, and fails the run if `leader` should have stepped down by now. Requires: IsDue.
  void OnSample(NodeId leader, Instant now, const RaftOptions& options, const Condition& condition);

 private:
  struct Samples {
    Instant last;             // The time of the last sample.
    Duration without_quorum;  // One heartbeat interval for each consecutive sample without a quorum.
    Duration with_full_disk;  // One heartbeat interval for each consecutive sample with a full disk.
    std::uint64_t space_change_count = 0;
  };

  Verdict& verdict_;
  std::map<NodeId, Samples> leaders_;
};

}  // namespace metasrv::sim
