// Tests the Archiver on a node of a small cluster. Random faults belong in the simulator.
#include "archive/writer/archiver.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "archive/writer/ancestry.h"
#include "sm/layout.h"
#include "tests/archive/recording.h"
#include "tests/support/node_world.h"

namespace metasrv::archive {
namespace {

// The archive ends at an index where the cluster's log has a blank entry. Node 1 purges its log as a follower, and then
// becomes the leader.
class ArchiveEndsAtBlankEntry : public testing::Test {
 protected:
  void SetUp() override {
    for (std::uint64_t id = 1; id <= 2; ++id) {
      test::Machine& machine = world_.Add(id);
      machine.options.snapshot_logs_since_last = 1;
      machine.options.max_applied_log_to_keep = 0;
      machine.options.keep_for_archive_bytes = 1U << 20U;
      machine.options.single = id == 1;
      if (id != 1) machine.options.join = {world_[1].endpoint};
      world_.Start(id);
      ASSERT_TRUE(world_.RunUntil([&] { return machine.started.has_value(); }));
    }
    ASSERT_TRUE(world_.Put(1, "k", "last").ok());
    command_time_ = world_.node(1).status().log_time;
    TransferLeadership(1, 2);
    blank_ = world_.node(1).status().last_applied.value();
    ASSERT_EQ(world_[1].log.contents.entries.back().kind, EntryKind::kBlank);
  }

  void TransferLeadership(std::uint64_t from, std::uint64_t to) {
    world_.loop.RunFor(Duration::Seconds(1));
    std::ignore = world_.node(from).TransferLeadership(NodeId(to));
    world_.loop.RunFor(Duration::Seconds(1));
    ASSERT_EQ(world_.AwaitLeader(), to);
  }

  // Returns the history that node 1 writes to as the leader, given that the last archived command has the time
  // `archived_time`.
  HistoryId HistoryAfter(WallMillis archived_time) {
    node::Node& node = world_.node(1);
    archive_.history.cluster = node.status().cluster;
    archive_.Put(NameOf(LogObject{archive_.history, LogIndex(1), {blank_.index, blank_.term, archived_time, 1}}));
    io::Executor& thread = world_[1].on_loop;
    Archiver archiver({}, {node, world_.loop, world_.loop, world_[1].trace, archive_.bucket, thread, thread, thread});
    archiver.Start();
    for (int i = 0; i < 5; ++i) {
      EXPECT_TRUE(world_.Put(2, "k", "later").ok());
      world_.loop.RunFor(Duration::Seconds(1));
    }
    EXPECT_TRUE(node.status().raft.purged.has_value());
    TransferLeadership(2, 1);
    EXPECT_TRUE(world_.RunUntil([&] { return archiver.status().is_writer; }));
    return archiver.status().history.value();
  }

  TestArchive archive_;
  test::NodeWorld world_;
  WallMillis command_time_;
  LogId blank_;
};

TEST_F(ArchiveEndsAtBlankEntry, LeaderContinuesTheHistoryThatHasItsLastCommand) {
  const HistoryId written = HistoryAfter(command_time_);
  EXPECT_EQ(written, archive_.history);
}

// After a rollback of all volumes the cluster reuses indexes and terms, so only the time reveals the divergence.
TEST_F(ArchiveEndsAtBlankEntry, LeaderBeginsANewHistoryIfTheLastCommandHasAnotherTime) {
  EXPECT_EQ(HistoryAfter(WallMillis(command_time_.value() + 1)).reason, Reason::kDiverged);
}

// A deposed leader's upload arrives after its successor has purged the entries that follow it.
class LateUpload : public testing::Test {
 protected:
  void SetUp() override {
    test::Machine& machine = world_.Add(1);
    machine.options.single = true;
    machine.options.snapshot_logs_since_last = 1;
    machine.options.max_applied_log_to_keep = 0;
    world_.Start(1);
    ASSERT_TRUE(world_.RunUntil([&] { return machine.started.has_value(); }));
    archive_.history.cluster = world_.node(1).status().cluster;
    early_ = world_.node(1).status().last_applied.value();
    for (int i = 0; i < 5; ++i) {
      ASSERT_TRUE(world_.Put(1, "k", "v").ok());
      world_.loop.RunFor(Duration::Seconds(1));
    }
    ASSERT_GT(world_.node(1).status().raft.purged.value().index, early_.index);
  }

  void PutLogUpTo(const LogId& last) const {
    archive_.Put(NameOf(LogObject{archive_.history, LogIndex(1), {last.index, last.term, WallMillis(), 1}}));
  }

  HistoryId HistoryOfLeader() {
    io::Executor& thread = world_[1].on_loop;
    Archiver archiver(
        {}, {world_.node(1), world_.loop, world_.loop, world_[1].trace, archive_.bucket, thread, thread, thread});
    archiver.Start();
    EXPECT_TRUE(world_.RunUntil([&] { return archiver.status().is_writer; }));
    return archiver.status().history.value();
  }

  TestArchive archive_;
  test::NodeWorld world_;
  LogId early_;
};

TEST_F(LateUpload, IsNoGapBeforeTheFirstFullBackup) {
  PutLogUpTo(early_);
  const HistoryId written = HistoryOfLeader();
  EXPECT_EQ(written.ordinal, 2U);
  EXPECT_EQ(written.reason, Reason::kFirst);
}

TEST_F(LateUpload, IsAGapAfterAFullBackup) {
  archive_.PutEmptyFull(archive_.history, early_.index.value(), 1);
  EXPECT_EQ(HistoryOfLeader().reason, Reason::kGap);
}

TEST_F(LateUpload, IsNoGapIfAnOlderHistoryHasTheEntries) {
  PutLogUpTo(world_.node(1).status().last_applied.value());
  HistoryId late = archive_.history;
  ++late.ordinal;
  archive_.PutEmptyFull(late, early_.index.value(), 1);
  EXPECT_EQ(HistoryOfLeader().reason, Reason::kFirst);
}

// Retention keeps the newest merged object, so that object can be the last one of the log.
TEST_F(LateUpload, IsNoGapIfTheOldestFullBackupHasThePurgedEntries) {
  PutLogUpTo(early_);
  const node::NodeStatus status = world_.node(1).status();
  archive_.PutEmptyFull(archive_.history, status.last_applied.value().index.value(), status.log_time.value(),
                        status.last_seq);
  EXPECT_EQ(HistoryOfLeader(), archive_.history);
}

// Only a full backup has the archive's last command. The first parameter says that the command differs from the
// leader's, as after a rollback of all volumes. The second adds a log object that ends at the same index, and has no
// time.
class LastCommandInFullBackup : public testing::TestWithParam<std::tuple<bool, bool>> {};
INSTANTIATE_TEST_SUITE_P(Archive, LastCommandInFullBackup, testing::Combine(testing::Bool(), testing::Bool()));

TEST_P(LastCommandInFullBackup, DecidesWhetherTheLeaderContinuesTheHistory) {
  const auto [differs, has_log] = GetParam();
  test::NodeWorld world;
  world.GrowTo(1);
  ASSERT_TRUE(world.Put(1, "k", "v").ok());
  const node::NodeStatus status = world.node(1).status();
  TestArchive archive;
  archive.history.cluster = status.cluster;
  Recording log;
  while (log.last() + 1 < status.last_applied.value().index.value()) log.AddMembership({NodeId(1)});
  log.Add(PutAt(status.log_time.value() + (differs ? 1 : 0), "k", "v"));
  log.WriteFull(archive, log.last());
  if (has_log) archive.PutEmptyLog(archive.history, log.last(), log.last(), 0, status.last_seq);
  io::Executor& thread = world[1].on_loop;
  Archiver archiver({},
                    {world.node(1), world.loop, world.loop, world[1].trace, archive.bucket, thread, thread, thread});
  archiver.Start();
  ASSERT_TRUE(world.RunUntil([&] { return archiver.status().is_writer; }));
  EXPECT_EQ(archiver.status().history.value().reason, differs ? Reason::kDiverged : Reason::kFirst);
}

// An executor that runs each job one second after it was submitted.
class SlowExecutor final : public io::Executor {
 public:
  explicit SlowExecutor(test::NodeWorld& world) : world_(world) {}
  void Run(io::Closure work, io::Closure then) override {
    world_.loop.RunAt(world_.loop.Now() + Duration::Seconds(1),
                      [work = std::move(work), then = std::move(then)]() mutable {
                        work();
                        then();
                      });
  }

 private:
  test::NodeWorld& world_;
};

// The parameter says whether an earlier leader has begun a history for the key, and has stored no complete object.
class NewKey : public testing::TestWithParam<bool> {};
INSTANTIATE_TEST_SUITE_P(AfterAnEmptyHistory, NewKey, testing::Bool());

TEST_P(NewKey, UploadsTheUnarchivedEntriesBeforeItsFirstFullBackup) {
  test::NodeWorld world;
  world.GrowTo(1);
  node::Node& node = world.node(1);
  ASSERT_TRUE(world.Put(1, "k", "archived").ok());
  TestArchive archive(KeyOfDigit('1'));
  HistoryId plain = HistoryNumber(1);
  plain.cluster = node.status().cluster;
  const LogId last = node.status().last_applied.value();
  archive.Put(NameOf(LogObject{plain, LogIndex(1), {last.index, last.term, node.status().log_time, 1}}));
  if (GetParam()) {
    const HistoryId empty{plain.cluster, 2, 1, Reason::kRekey, archive.bucket.key_id()};
    ASSERT_TRUE(archive.store->Delete(NameOf(archive.PutEmptyFull(empty, last.index.value(), 1))));
  }
  ASSERT_TRUE(world.Put(1, "k", "not archived").ok());
  std::vector<std::string> uploads;
  archive.objects.SetObserver({[&](const std::string& name, std::string_view) { uploads.push_back(name); }, {}});
  io::Executor& thread = world[1].on_loop;
  SlowExecutor log_thread(world);
  Archiver archiver({}, {node, world.loop, world.loop, world[1].trace, archive.bucket, log_thread, thread, thread});
  archiver.Start();
  ASSERT_TRUE(world.RunUntil([&] { return archiver.status().full_time.has_value(); }));
  ASSERT_TRUE(ParseLogName(uploads.front())) << uploads.front();
  EXPECT_EQ(ParseLogName(uploads.front()).value().first, last.index.Next());
}

// Audits an archive that begins with one full backup.
class AuditorTest : public testing::Test {
 protected:
  AuditorTest() { log_.WriteFull(archive_, log_.last()); }

  ArchiverEnvironment StartNode() {
    world_.GrowTo(1);
    io::Executor& thread = world_[1].on_loop;
    return {world_.node(1), world_.loop, world_.loop, world_[1].trace, archive_.bucket, thread, thread, thread};
  }

  // Runs one step of the audit, and returns the last index that the auditor then reports as restorable.
  LogIndex Audit() {
    auditor_.Follow({archive_.history, log_.MarkAt(log_.last()), true}, full_);
    auditor_.Poll();
    world_.loop.RunReady();
    return auditor_.restorable().value().index;
  }

  const TestArchive archive_;
  Recording log_;
  const Mark full_ = log_.MarkAt(log_.last());
  test::NodeWorld world_;
  ArchiverContext context_{{}, StartNode()};
  Auditor auditor_{context_};
};

TEST_F(AuditorTest, ReadsTheReplacementOfACorruptObjectAtOnce) {
  for (std::uint64_t time = 1; time <= 20; ++time) {
    log_.Add(PutAt(time, "k", "v"));
    LogObject object = log_.WriteLog(archive_, log_.last(), log_.last());
    for (int copy = 0; time == 1 && copy < 2; ++copy, ++object.tag) archive_.Put(NameOf(object), "corrupt");
  }
  EXPECT_EQ(Audit(), full_.index);
  EXPECT_TRUE(auditor_.fault());
}

// A pass that began anew at each gap would never reach the objects behind many corrupt ones.
TEST_F(AuditorTest, ContinuesItsPassBehindARepairedGap) {
  std::vector<LogObject> objects;
  for (std::uint64_t time = 1; time <= 4; ++time) {
    log_.Add(PutAt(time, "k", "v"));
    objects.push_back(log_.WriteLog(archive_, log_.last(), log_.last()));
  }
  archive_.Put(NameOf(objects[1]), "corrupt");
  ASSERT_EQ(Audit(), objects[0].first);
  log_.WriteLog(archive_, objects[1].first.value(), objects[2].first.value());
  for (const LogObject& object : {objects.front(), objects.back()}) archive_.Put(NameOf(object), "corrupt");
  EXPECT_EQ(Audit(), objects[2].first);
}

TEST(Origin, NamesTheNearestAncestorThatHasAHistory) {
  const TestArchive archive;
  archive.PutEmptyFull(HistoryNumber(1, Reason::kFirst, 1), 5, 1);
  pb::StoredMembership membership;
  for (const std::uint64_t cluster : {1U, 2U}) membership.add_ancestors()->set_cluster_id(cluster);
  sm::WriteBatch rows;
  rows.Put(std::string(sm::kLastMembershipRow), membership.SerializeAsString());
  sm::MemStore state;
  ASSERT_TRUE(state.Write(std::move(rows)));
  EXPECT_EQ(FindParent(*archive.store, state).value().value().cluster, ClusterId(1));
}

}  // namespace
}  // namespace metasrv::archive
