#include "sim/checkers/truth/replicas.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

TEST(Replicas, AnEmptyDiskDoesNotStandInForTheOneThatWasTakenOut) {
  constexpr Incarnation kImported(2);
  Verdict verdict;
  Replicas replicas([](const pb::Command&) { return std::uint64_t{0}; }, verdict);
  io::LogContents contents;
  contents.incarnation = kImported;
  contents.entries = Blanks({1, 1});
  replicas.OnOpened(NodeId(4), {1, contents});
  replicas.OnDiskReplaced(NodeId(4));
  for (const Incarnation recorded : {Incarnation(), kImported}) {
    const DiskLedger* disk = replicas.DiskOf(NodeId(4), recorded);
    ASSERT_NE(disk, nullptr);
    EXPECT_TRUE(disk->SurvivesCrash(Id(1, 1)));
  }
  EXPECT_EQ(replicas.DiskOf(NodeId(4), Incarnation(3)), nullptr);
}

}  // namespace
}  // namespace metasrv::sim
