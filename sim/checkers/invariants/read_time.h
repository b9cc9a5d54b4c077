#pragma once

#include <cstdint>

#include "common/ids.h"
#include "common/time.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kReadTimeGoesOn = {
    "an expired record does not return",
    "The time of a read is no earlier than that of any read that was served before it began, on whichever node.",
    "docs/decisions/0006"};

// Compares the times that decide what reads see as expired.
class ReadTime {
 public:
  // The latest time of the reads that were served at some moment.
  struct Floor {
    WallMillis time;
    std::uint64_t resets = 0;
  };

  explicit ReadTime(Verdict& verdict) : verdict_(verdict) {}

  [[nodiscard]] Floor floor() const { return floor_; }
  // `floor`: of the moment at which the read began.
  void OnServed(NodeId node, WallMillis time, const Floor& floor);

  // Voters hold the time of reads only in memory, and learn none of a lease read. After either loss, the next leader
  // depends on the wall clocks.
  void OnVoterLost() { may_be_forgotten_ = true; }
  void OnLeaseRead() { may_be_forgotten_ = true; }
  void OnElection();

 private:
  Verdict& verdict_;
  Floor floor_;
  bool may_be_forgotten_ = false;
};

}  // namespace metasrv::sim
