#pragma once

#include <cstdint>

#include "common/ids.h"
#include "common/time.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kReadTimeGoesOn = {
    "an expired record does not return",
    "The time of a read is no earlier than that of any read that was served before it began, on whichever node.",
    "docs/decisions/0006"};

// Checks that the log time of reads, which decides what they see as expired, never goes backwards on any node.
class ReadTime {
 public:
  // A lower bound for the time of a new read: the latest time of all reads that were served before it began.
  struct Floor {
    WallMillis time;
    std::uint64_t resets = 0;  // How often an election has reset the bound.
  };

  explicit ReadTime(Verdict& verdict) : verdict_(verdict) {}

  [[nodiscard]] Floor floor() const { return floor_; }
  // Checks a read that `node` has served at the log time `time`. `floor` is what floor() returned when the read began.
  void OnServed(NodeId node, WallMillis time, const Floor& floor);

  // Voters keep the time of reads only in memory, and never learn the time of a lease read. After a voter's restart or
  // a lease read, the next leader depends on the wall clocks, so the next election resets the bound.
  void OnVoterLost() { may_be_forgotten_ = true; }
  void OnLeaseRead() { may_be_forgotten_ = true; }
  void OnElection();

 private:
  Verdict& verdict_;
  Floor floor_;
  bool may_be_forgotten_ = false;
};

}  // namespace metasrv::sim
