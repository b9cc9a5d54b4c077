#include <gtest/gtest.h>

#include "node/lifecycle/base/directory.h"

namespace metasrv::lifecycle {
namespace {

constexpr Incarnation kFirstId(11);
constexpr Incarnation kSecondId(13);

// Moves a learner's directory from the host "second" to "third", and returns the former id that the directory then
// records. The learner's log lists it at the host `recorded`.
Incarnation FormerIdAfterSecondMove(const char* recorded) {
  Membership membership;
  membership.configs = {{NodeId(1)}};
  membership.nodes = {NodeId(1), NodeId(2)};
  io::DirectoryRecord record{.home = {"second", 1}};
  record.former = kFirstId;
  const Stored stored{NodeId(2), kSecondId, record, false, membership, Endpoint{recorded, 1}};
  return OpenDirectory(stored, {"third", 1}, Prng(1)).directory.record.former;
}

TEST(ALearnerThatMovesAgain, ReplacesItsSecondIdIfTheClusterHasRecordedTheFirstMove) {
  EXPECT_EQ(FormerIdAfterSecondMove("second"), kSecondId);
}

TEST(ALearnerThatMovesAgain, ReplacesItsFirstIdIfNoMoveIsRecorded) {
  EXPECT_EQ(FormerIdAfterSecondMove("first"), kFirstId);
}

}  // namespace
}  // namespace metasrv::lifecycle
