#pragma once

#include <utility>

#include "consensus/identity.h"
#include "consensus/input.h"
#include "consensus/types.h"

namespace metasrv {

// The disk below this node, as far as consensus is concerned: its name, how it does, and whether it counts.
class OwnDisk {
 public:
  explicit OwnDisk(Incarnation name) : name_(name) {}

  [[nodiscard]] Incarnation name() const { return name_; }
  [[nodiscard]] DiskLevel health() const { return health_; }
  [[nodiscard]] SpaceLevel space() const { return space_; }
  [[nodiscard]] Duration sync_latency() const { return sync_latency_; }
  // The leader counts on another disk under this node's name (docs/decisions/0013).
  [[nodiscard]] bool is_refused() const { return is_refused_; }
  // Such a disk is set aside and refilled. Until then it takes neither entries nor a snapshot: its state lacks what an
  // export omits, and its rows are kept for the operator.
  [[nodiscard]] bool IsRefusedImport() const { return is_refused_ && !StartedEmpty(name_); }

  // A candidate must store its own vote, and a leader what it is asked to write.
  [[nodiscard]] bool CanCarryLeader() const {
    return health_ != DiskLevel::kStalled && space_ != SpaceLevel::kCritical;
  }

  // The disk counts under `name` from now on.
  void Rename(Incarnation name) {
    name_ = name;
    is_refused_ = false;
  }
  // The leader counts on the disk `recorded`; none is said to a learner, which may have any. True when this disk is
  // refused and was not before.
  [[nodiscard]] bool NoteRecorded(Incarnation recorded) {
    const bool is_refused = recorded != Incarnation() && recorded != name_;
    return !std::exchange(is_refused_, is_refused) && is_refused;
  }
  void SetSyncLatency(Duration latency) { sync_latency_ = latency; }
  // Both return what was so before.
  DiskLevel SetHealth(DiskLevel health) { return std::exchange(health_, health); }
  SpaceLevel SetSpace(SpaceLevel space) { return std::exchange(space_, space); }

 private:
  friend class StateDigest;  // names every member, for the exhaustive test
  Incarnation name_;
  bool is_refused_ = false;
  DiskLevel health_ = DiskLevel::kOk;
  SpaceLevel space_ = SpaceLevel::kEnough;
  Duration sync_latency_;
};

}  // namespace metasrv
