#pragma once

#include <utility>

#include "consensus/identity.h"
#include "consensus/input.h"
#include "consensus/types.h"

namespace metasrv {

// What RaftCore knows about this node's data directory: its directory id (`name`), its health and free space, and
// whether the leader accepts it as this voter's directory.
class OwnDisk {
 public:
  explicit OwnDisk(Incarnation name) : name_(name) {}

  [[nodiscard]] Incarnation name() const { return name_; }
  [[nodiscard]] DiskLevel health() const { return health_; }
  [[nodiscard]] SpaceLevel space() const { return space_; }
  [[nodiscard]] Duration sync_latency() const { return sync_latency_; }
  // Returns whether the leader has recorded a different directory id for this node (docs/decisions/0013).
  [[nodiscard]] bool is_refused() const { return is_refused_; }
  // Returns whether this is an imported directory that the leader refuses. Such a directory is set aside and refilled.
  // Until then it accepts neither entries nor a snapshot: its state lacks what an export omits, and its rows are kept
  // for the operator.
  [[nodiscard]] bool IsRefusedImport() const { return is_refused_ && !StartedEmpty(name_); }

  // A candidate must be able to store its own vote, and a leader the entries that it appends.
  [[nodiscard]] bool AllowsLeading() const { return health_ != DiskLevel::kStalled && space_ != SpaceLevel::kCritical; }

  // Gives the directory the new id `name`.
  void Rename(Incarnation name) {
    name_ = name;
    is_refused_ = false;
  }
  // Notes the directory id that the leader has recorded for this node. A learner is sent 0, which matches any
  // directory. Returns true if this directory has just become refused.
  [[nodiscard]] bool NoteRecorded(Incarnation recorded) {
    const bool is_refused = recorded != Incarnation() && recorded != name_;
    const bool was_refused = is_refused_;
    is_refused_ = is_refused;
    return is_refused && !was_refused;
  }
  void SetSyncLatency(Duration latency) { sync_latency_ = latency; }
  // Both setters return the previous level.
  DiskLevel SetHealth(DiskLevel health) { return std::exchange(health_, health); }
  SpaceLevel SetSpace(SpaceLevel space) { return std::exchange(space_, space); }

 private:
  friend class StateDigest;  // the model checker hashes the private fields
  Incarnation name_;
  bool is_refused_ = false;
  DiskLevel health_ = DiskLevel::kOk;
  SpaceLevel space_ = SpaceLevel::kEnough;
  Duration sync_latency_;
};

}  // namespace metasrv
