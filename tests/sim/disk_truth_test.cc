#include "sim/checkers/invariants/disk_truth.h"

#include <gtest/gtest.h>

#include "node/wire.h"
#include "sim/checkers/invariants/durable_end.h"
#include "sim/checkers/process/status_check.h"
#include "sm/layout.h"
#include "sm/mem_store.h"
#include "sm/row_codec.h"
#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

const Membership kOne = UniformMembership({NodeId(1)});
const Membership kWithLearner = UniformMembership({NodeId(1)}, {NodeId(2)});
const Membership kWithLearners = UniformMembership({NodeId(1)}, {NodeId(2), NodeId(3)});

LogImage ImageOf(const std::vector<io::LogBatch>& batches) {
  LogImage image;
  for (const io::LogBatch& batch : batches) image.Apply(batch);
  return image;
}

sm::MapReader StateAt(const LogId& last) {
  sm::PersistentMap state;
  state.Put(std::string(sm::kLastAppliedRow), sm::ToProto(last).SerializeAsString());
  state.Put(std::string(sm::kLastMembershipRow), node::ToStored({last, last, kOne}).SerializeAsString());
  return sm::MapReader(state);
}

// Checks a follower that has not voted in `term` against the `stored` batches. Returns the violated property, or an
// empty string.
std::string ViolationOfView(std::uint64_t term, const Log& log, const std::vector<io::LogBatch>& stored) {
  Verdict verdict;
  DiskTruth(verdict).OnView(ViewOf(1, RoleName::kFollower, term, 0, log), ImageOf(stored));
  return Broken(verdict);
}

TEST(DiskTruth, RequiresTermVoteAndLastEntryToMatchTheDisk) {
  EXPECT_EQ(ViolationOfView(2, LogOf({1, 2}), {VoteOf(2, {}), AppendOf({1, 2})}), "");
  EXPECT_EQ(ViolationOfView(2, LogOf({1, 2}), {VoteOf(3, {}), AppendOf({1, 2})}), kActsOnItsDisk.name);
  EXPECT_EQ(ViolationOfView(2, LogOf({1, 2}), {VoteOf(2, 3), AppendOf({1, 2})}), kActsOnItsDisk.name);
  EXPECT_EQ(ViolationOfView(2, LogOf({1, 2}), {VoteOf(2, {}), AppendOf({1, 1})}), kActsOnItsDisk.name);
}

TEST(DiskTruth, AcceptsAStateThatIsAheadOfAnEmptyLogAndItsTerm) {
  EXPECT_EQ(ViolationOfView(4, Log(Id(4, 9), {}), {VoteOf(2, 3)}), "");
}

// Checks the memberships that a node has in memory (`believed`) against those in its log (`stored`), and returns the
// violated property. The state is at index 0 with one voter, and no later entry is committed.
std::string ViolationOfMemberships(const std::vector<Entry>& believed, const std::vector<Entry>& stored) {
  MembershipHistory known(Id(1, 0), kOne);
  for (const Entry& entry : believed) known.Append(entry);
  LogImage image;
  image.entries.assign(stored.begin(), stored.end());
  const Log log = LogOf({1, 1, 1});
  Verdict verdict;
  DiskTruth(verdict).OnMemberships(ViewOf(1, RoleName::kFollower, 1, 1, log), known, image, StateAt(Id(1, 0)));
  return Broken(verdict);
}

TEST(DiskTruth, LetsASnapshotGrowOnlyWhileTheDiskHasFreeSpace) {
  Verdict verdict;
  DiskTruth checker(verdict);
  const Log log;
  const NodeView view = ViewOf(1, RoleName::kFollower, 1, 0, log);
  checker.OnSpace(view, false, 2);
  checker.OnSpace(view, true, 4);  // the snapshot grew before the disk became full
  checker.OnSpace(view, true, 0);
  EXPECT_EQ(Broken(verdict), "");
  checker.OnSpace(view, true, 1);
  EXPECT_EQ(Broken(verdict), kFullDiskTakesNoState.name);
}

TEST(DiskTruth, RequiresEveryMembershipThatATruncationCanBringBack) {
  const Entry first = Entry::OfMembership(Id(1, 1), kWithLearner);
  const Entry second = Entry::OfMembership(Id(1, 2), kWithLearners);
  EXPECT_EQ(ViolationOfMemberships({}, {}), "");
  EXPECT_EQ(ViolationOfMemberships({first, second}, {first, second}), "");
  EXPECT_EQ(ViolationOfMemberships({first}, {}), kMembershipOfLog.name);
  EXPECT_EQ(ViolationOfMemberships({first}, {first, second}), kMembershipOfLog.name);
  EXPECT_EQ(ViolationOfMemberships({second}, {first, second}), kMembershipOfLog.name);
}

TEST(DiskTruth, ComparesTheDirectoryIdsOfTheMembersToo) {
  Membership with_disk = kOne;
  with_disk.identity.Record(NodeId(1), Incarnation(8));
  EXPECT_EQ(ViolationOfMemberships({Entry::OfMembership(Id(1, 1), kOne)}, {Entry::OfMembership(Id(1, 1), with_disk)}),
            kMembershipOfLog.name);
}

TEST(DiskTruth, LetsANodePurgeOnlyWhatItsDurableStateHolds) {
  Verdict verdict;
  DiskTruth checker(verdict);
  checker.OnPurge(NodeId(1), Id(1, 5), StateAt(Id(1, 5)));
  EXPECT_EQ(Broken(verdict), "");
  checker.OnPurge(NodeId(1), Id(1, 6), StateAt(Id(1, 5)));
  EXPECT_EQ(Broken(verdict), kPurgeFollowsState.name);
}

TEST(DurableEnd, DoesNotCoverAnEntryThatReplacesASyncedOne) {
  const Log log = LogOf({1, 2});
  const NodeView view = ViewOf(1, RoleName::kFollower, 2, 0, log);
  Verdict verdict;
  CheckDurableEnd(view, LogIndex(1), ImageOf({AppendOf({1, 1})}), verdict);
  EXPECT_EQ(Broken(verdict), "");
  CheckDurableEnd(view, LogIndex(2), ImageOf({AppendOf({1, 1})}), verdict);
  EXPECT_EQ(Broken(verdict), kDurableIsSynced.name);
}

TEST(StatusCheck, FindsANodeTableThatTheRowsDoNotHold) {
  const sm::MapReader state(StateAt(Id(1, 5)));
  node::NodeStatus status;
  status.last_applied = Id(1, 5);
  Verdict verdict;
  CheckStatus(NodeId(1), status, state, verdict);
  EXPECT_EQ(Broken(verdict), "");
  status.nodes[NodeId(2)].set_name("2");
  CheckStatus(NodeId(1), status, state, verdict);
  EXPECT_EQ(Broken(verdict), kStatusOfState.name);
}

}  // namespace
}  // namespace metasrv::sim
