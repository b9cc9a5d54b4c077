#include "sim/checkers/invariants/read_time.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

TEST(TheTimeOfReads, MustNotFallBelowThatOfAnEarlierRead) {
  Verdict verdict;
  ReadTime times(verdict);
  const ReadTime::Floor concurrent = times.floor();
  times.OnServed(NodeId(1), WallMillis(20), times.floor());
  times.OnServed(NodeId(2), WallMillis(19), concurrent);
  times.OnElection();
  EXPECT_EQ(Broken(verdict), "");
  times.OnServed(NodeId(2), WallMillis(19), times.floor());
  EXPECT_EQ(Broken(verdict), kReadTimeGoesOn.name);
}

TEST(TheTimeOfReads, MayGoBackOnlyUnderTheNextLeaderAfterARestart) {
  for (const bool has_election : {true, false}) {
    Verdict verdict;
    ReadTime times(verdict);
    times.OnServed(NodeId(1), WallMillis(20), times.floor());
    times.OnVoterLost();
    if (has_election) times.OnElection();
    times.OnServed(NodeId(2), WallMillis(19), times.floor());
    EXPECT_EQ(Broken(verdict), has_election ? "" : kReadTimeGoesOn.name);
  }
}

}  // namespace
}  // namespace metasrv::sim
