// Tests the Archiver on a node of a small cluster. Random faults belong in the simulator.
#include "backup/writer/archiver.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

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

// A deposed leader's upload can arrive after its successor has found the archive empty, and has purged its log.
TEST(FirstHistory, LeaderReportsNoGapAfterALogObjectWithoutAFullBackup) {
  test::NodeWorld world;
  test::Machine& machine = world.Add(1);
  machine.options.single = true;
  machine.options.snapshot_logs_since_last = 1;
  machine.options.max_applied_log_to_keep = 0;
  world.Start(1);
  ASSERT_TRUE(world.RunUntil([&] { return machine.started.has_value(); }));
  node::Node& node = world.node(1);
  const LogId archived = node.status().last_applied.value();
  TestArchive archive;
  archive.history.cluster = node.status().cluster;
  archive.Put(NameOf(LogObject{archive.history, LogIndex(1), {archived.index, archived.term, WallMillis(), 1}}));
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(world.Put(1, "k", "not archived").ok());
    world.loop.RunFor(Duration::Seconds(1));
  }
  ASSERT_GT(node.status().raft.purged.value().index, archived.index);
  io::Executor& thread = machine.on_loop;
  Archiver archiver({}, {node, world.loop, world.loop, machine.trace, archive.bucket, thread, thread, thread});
  archiver.Start();
  ASSERT_TRUE(world.RunUntil([&] { return archiver.status().is_writer; }));
  EXPECT_EQ(archiver.status().history.value().ordinal, 2U);
  EXPECT_EQ(archiver.status().history.value().reason, Reason::kFirst);
}

// An executor that runs each job one second after it was submitted.
class SlowExecutor final : public io::Executor {
 public:
  explicit SlowExecutor(test::NodeWorld& world) : world_(world) {}
  void Run(io::Task work, io::Task then) override {
    world_.loop.RunAt(world_.loop.Now() + Duration::Seconds(1),
                      [work = std::move(work), then = std::move(then)]() mutable {
                        work();
                        then();
                      });
  }

 private:
  test::NodeWorld& world_;
};

TEST(NewKey, UploadsTheUnarchivedEntriesBeforeItsFirstFullBackup) {
  test::NodeWorld world;
  world.GrowTo(1);
  node::Node& node = world.node(1);
  ASSERT_TRUE(world.Put(1, "k", "archived").ok());
  TestArchive archive(KeyOfDigit('1'));
  HistoryId plain = HistoryNumber(1);
  plain.cluster = node.status().cluster;
  const LogId last = node.status().last_applied.value();
  archive.Put(NameOf(LogObject{plain, LogIndex(1), {last.index, last.term, node.status().log_time, 1}}));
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

TEST(Auditor, ReadsTheReplacementOfACorruptObjectAtOnce) {
  const TestArchive archive;
  Recording log;
  log.WriteFull(archive, log.last());
  const Mark full = log.MarkAt(log.last());
  for (std::uint64_t time = 1; time <= 20; ++time) {
    log.Add(PutAt(time, "k", "v"));
    LogObject object = log.WriteLog(archive, log.last(), log.last());
    for (int copy = 0; time == 1 && copy < 2; ++copy, ++object.tag) archive.Put(NameOf(object), "corrupt");
  }
  test::NodeWorld world;
  world.GrowTo(1);
  io::Executor& thread = world[1].on_loop;
  ArchiverContext context{
      {}, {world.node(1), world.loop, world.loop, world[1].trace, archive.bucket, thread, thread, thread}};
  Auditor auditor(context);
  auditor.Follow({archive.history, log.MarkAt(log.last()), true}, full);
  auditor.Poll();
  world.loop.RunReady();
  EXPECT_EQ(auditor.restorable().value().index, full.index);
  EXPECT_TRUE(auditor.fault());
}

}  // namespace
}  // namespace metasrv::archive
