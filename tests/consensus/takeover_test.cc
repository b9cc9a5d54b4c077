// Tests the first election after nodes have converted upstream's files.
#include <gtest/gtest.h>

#include "tests/support/raft_cluster.h"

namespace metasrv::test {
namespace {

class Takeover : public testing::Test {
 protected:
  static constexpr Duration kAtOnce = Duration::Millis(100);

  // Starts node `id` on a converted log with `entries` entries of term 1. The two Abstain inputs stand for the start
  // and the end of the comparison with its peers that follows an import.
  void Convert(std::uint64_t id, std::uint64_t entries, Term term = Term(1)) {
    Disk disk;
    disk.hard_state.term = term;
    disk.log = {Entry::OfMembership({Term(0), NodeId(1), LogIndex(0)}, UniformMembership(voters_))};
    for (std::uint64_t i = 1; i <= entries; ++i) disk.log.push_back(Entry::Blank({Term(1), NodeId(1), LogIndex(i)}));
    disk.is_converted = true;
    cluster_.CreateEmpty(NodeId(id));
    cluster_.PutDisk(NodeId(id), std::move(disk));
    cluster_.Step(NodeId(id), Abstain{true});
    cluster_.Step(NodeId(id), Abstain{false});
  }

  void RunFor(Duration span) {
    constexpr Duration kStep = Duration::Millis(5);
    for (Duration passed; passed < span; passed = passed + kStep) {
      cluster_.Advance(kStep);
      cluster_.Stabilize();
    }
  }

  NodeSet voters_ = {NodeId(1), NodeId(2), NodeId(3)};
  RaftCluster cluster_;
};

TEST_F(Takeover, NodesThatAreConvertedTogetherElectALeaderAtOnce) {
  Convert(2, 5);
  Convert(3, 5);
  RunFor(kAtOnce);
  EXPECT_EQ(cluster_.leader(), NodeId(2));
}

TEST_F(Takeover, TheNodeThatCompletesAMajorityIsElectedAtOnce) {
  Convert(1, 5);
  RunFor(Duration::Seconds(120));
  Convert(3, 9);
  RunFor(kAtOnce);
  EXPECT_EQ(cluster_.leader(), NodeId(3));
}

TEST_F(Takeover, ANodeThatHasWaitedIsElectedAtOnceIfItsLogIsTheNewest) {
  Convert(3, 9);
  RunFor(Duration::Seconds(120));
  Convert(1, 5);
  RunFor(kAtOnce);
  EXPECT_EQ(cluster_.leader(), NodeId(3));
}

TEST_F(Takeover, ANodeOfAnEarlierTermIsElectedAtOnceIfItsLogIsTheNewest) {
  Convert(3, 5, Term(4));
  RunFor(Duration::Seconds(120));
  Convert(1, 9);
  RunFor(kAtOnce);
  EXPECT_EQ(cluster_.leader(), NodeId(1));
}

TEST_F(Takeover, ANodeThatIsConvertedLaterDoesNotDeposeTheLeader) {
  Convert(2, 5);
  Convert(3, 5);
  RunFor(kAtOnce);
  const Term term = cluster_.raft(NodeId(2)).term();
  Convert(1, 5);
  RunFor(Duration::Seconds(5));
  EXPECT_EQ(cluster_.leader(), NodeId(2));
  EXPECT_EQ(cluster_.raft(NodeId(1)).term(), term);
}

TEST_F(Takeover, ANodeThatHasHeardFromALeaderKeepsLeaderStickiness) {
  Convert(2, 5);
  Convert(3, 5);
  RunFor(kAtOnce);
  cluster_.Crash(NodeId(2));
  Convert(1, 5);
  RunFor(Duration::Millis(800));
  EXPECT_EQ(cluster_.leader(), std::nullopt);
}

TEST_F(Takeover, WithLeasesNoNodeVotesWithinAnElectionTimeoutOfItsStart) {
  cluster_.options().lease = true;
  Convert(2, 5);
  Convert(3, 5);
  RunFor(cluster_.options().election_timeout_min);
  EXPECT_EQ(cluster_.raft(NodeId(3)).term(), Term(1));
  RunFor(kAtOnce);
  EXPECT_EQ(cluster_.leader(), NodeId(2));
}

}  // namespace
}  // namespace metasrv::test
