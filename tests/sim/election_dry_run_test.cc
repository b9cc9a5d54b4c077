#include "sim/checkers/invariants/election_dry_run.h"

#include <gtest/gtest.h>

#include "consensus/core.h"
#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kStays(1);
constexpr NodeId kLeaves(2);

// Entry 0 makes both nodes voters, and entry 1 removes the second.
RaftCore FollowerOf(NodeId id, std::uint64_t commit_end) {
  RaftOptions options;
  options.id = id;
  Recovered disk;
  disk.hard_state.term = Term(1);
  disk.memberships = {Entry::OfMembership(Id(1, 0), UniformMembership({kStays, kLeaves})),
                      Entry::OfMembership(Id(1, 1), UniformMembership({kStays}))};
  disk.log = Log(std::nullopt, disk.memberships);
  disk.committed_end = LogIndex(commit_end);
  return {options, std::move(disk), Instant(), Prng(1)};
}

std::string ViolatedProperty(const RaftCore& follower, ElectionDryRun dry_run) {
  Verdict verdict;
  CheckElectionDryRun(follower, dry_run, verdict);
  return Broken(verdict);
}

TEST(ElectionDryRun, PredictsWhatAFollowerWouldDo) {
  EXPECT_TRUE(DryRunElection(FollowerOf(kLeaves, 1), Instant()).campaigns);
  EXPECT_FALSE(DryRunElection(FollowerOf(kLeaves, 2), Instant()).campaigns);
  EXPECT_TRUE(DryRunElection(FollowerOf(kLeaves, 2), Instant()).votes);
  EXPECT_EQ(DryRunElection(FollowerOf(kLeaves, 1), Instant()).wrong_vote, "");
}

TEST(ElectionDryRun, RequiresARemovedVoterToCampaignUntilItsRemovalIsCommitted) {
  EXPECT_EQ(ViolatedProperty(FollowerOf(kLeaves, 1), {.campaigns = true, .votes = true}), "");
  EXPECT_EQ(ViolatedProperty(FollowerOf(kLeaves, 1), {.campaigns = false, .votes = true}), kReadyForElections.name);
  EXPECT_EQ(ViolatedProperty(FollowerOf(kLeaves, 2), {.campaigns = false, .votes = true}), "");
  EXPECT_EQ(ViolatedProperty(FollowerOf(kLeaves, 2), {.campaigns = true, .votes = true}), kReadyForElections.name);
}

TEST(ElectionDryRun, FindsAVoteThatMustNotBeGranted) {
  EXPECT_EQ(ViolatedProperty(FollowerOf(kStays, 2), {.campaigns = true, .votes = true, .wrong_vote = "twice"}),
            kGuardsItsVote.name);
}

TEST(ElectionDryRun, RequiresEveryNodeToVote) {
  EXPECT_EQ(ViolatedProperty(FollowerOf(kStays, 2), {.campaigns = true, .votes = false}), kReadyForElections.name);
  EXPECT_EQ(ViolatedProperty(FollowerOf(kLeaves, 2), {.campaigns = false, .votes = false}), kReadyForElections.name);
}

}  // namespace
}  // namespace metasrv::sim
