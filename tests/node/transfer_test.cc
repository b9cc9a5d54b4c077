// Tests the pipeline of a snapshot transfer: which work runs on the background thread, and how backpressure applies.
#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/wire.h"
#include "sm/row_stream.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

constexpr std::size_t kChunkBytes = 200;
constexpr int kKeys = 300;

// An executor that runs each job at once, except between Hold and Release, when it queues the jobs.
class HoldableExecutor final : public io::Executor {
 public:
  explicit HoldableExecutor(io::EventLoop& loop) : loop_(loop) {}
  void Run(io::Closure work, io::Closure then) override {
    jobs_.emplace_back(std::move(work), std::move(then));
    if (!held_) Release();
  }
  void Hold() { held_ = true; }
  void Release() {
    held_ = false;
    for (auto& [work, then] : std::exchange(jobs_, {})) {
      work();
      loop_.Post(std::move(then));
    }
  }
  [[nodiscard]] std::size_t waiting() const { return jobs_.size(); }

 private:
  io::EventLoop& loop_;
  bool held_ = false;
  std::deque<std::pair<io::Closure, io::Closure>> jobs_;
};

// A store whose installers report rows as written only when the executor `disk` runs their job.
class SlowStore final : public sm::MemStore {
 public:
  explicit SlowStore(HoldableExecutor& disk) : disk_(disk) {}
  [[nodiscard]] std::unique_ptr<sm::Installer> NewInstaller() override {
    return std::make_unique<SlowInstaller>(MemStore::NewInstaller(), *this);
  }
  [[nodiscard]] std::unique_ptr<sm::Installer> ResumeInstaller() override {
    return std::make_unique<SlowInstaller>(MemStore::ResumeInstaller(), *this);
  }

  bool writes_succeed = true;

 private:
  class SlowInstaller final : public sm::Installer {
   public:
    SlowInstaller(std::unique_ptr<sm::Installer> inner, SlowStore& store) : inner_(std::move(inner)), store_(store) {}
    using sm::Installer::Add;
    void Add(sm::RowBatch rows, std::string mark, Done written) override {
      inner_->Add(std::move(rows), std::move(mark), [](bool) {});
      store_.disk_.Run([] {}, [ok = store_.writes_succeed, written = std::move(written)]() mutable { written(ok); });
    }
    void Flush(Done done) override { inner_->Flush(std::move(done)); }
    void Commit(Done done) override { inner_->Commit(std::move(done)); }

   private:
    std::unique_ptr<sm::Installer> inner_;
    SlowStore& store_;
  };

  HoldableExecutor& disk_;
};

class TransferPipeline : public ::testing::Test {
 protected:
  void SetUp() override {
    test::Machine& leader = world.Add(1);
    leader.options.single = true;
    leader.options.snapshot_logs_since_last = 20;
    leader.options.max_applied_log_to_keep = 2;
    leader.options.snapshot_chunk_bytes = kChunkBytes;
    leader.options.snapshot_stall = Duration::Seconds(3);
    leader.background = &sending;
    world.Start(1);
    ASSERT_TRUE(world.RunUntil([&] { return leader.started.has_value(); }));
    for (int i = 0; i < kKeys; ++i) world.Put(1, "key" + std::to_string(i), std::string(100, 'v'));
    test::Machine& joiner = world.Add(2);
    joiner.options.join = {leader.endpoint};
    joiner.options.snapshot_chunk_bytes = kChunkBytes;
    joiner.background = &receiving;
    joiner.store = &store;
    world.network.on_send = [this](const std::string& bytes) {
      const auto message = Decode(bytes);
      if (const auto* chunk = std::get_if<pb::SnapshotChunk>(&message->body)) sent.insert(chunk->number());
    };
  }
  void TearDown() override {
    world.Crash(2);
    world.Crash(1);
  }
  void RunUntilSent(std::size_t chunks) {
    world.Start(2);
    ASSERT_TRUE(world.RunUntil([&] { return sent.size() >= chunks; }));
  }
  void ExpectStateTransferred() {
    ASSERT_TRUE(world.RunUntil([&] { return world[2].started.has_value(); }));
    ASSERT_TRUE(world[2].started->has_value()) << world[2].started->error();
    EXPECT_EQ(world.Get(2, "key299"), std::string(100, 'v'));
    EXPECT_EQ(world.node(2).status().state_hash, world.node(1).status().state_hash);
  }
  [[nodiscard]] std::uint64_t received_bytes() { return world.node(2).status().transfers.received_bytes; }

  test::NodeWorld world;
  HoldableExecutor sending{world.loop};
  HoldableExecutor receiving{world.loop};
  HoldableExecutor disk{world.loop};
  SlowStore store{disk};
  std::set<std::uint64_t> sent;  // the numbers of the chunks that the leader has sent
};

TEST_F(TransferPipeline, TheSenderReadsRowsOnItsBackgroundThreadAndServesWritesMeanwhile) {
  sending.Hold();
  world.Start(2);
  world.loop.RunFor(Duration::Seconds(1));
  EXPECT_GT(sending.waiting(), 0U);
  EXPECT_TRUE(sent.empty());
  EXPECT_TRUE(world.Put(1, "meanwhile", "v").ok());
  sending.Release();
  ExpectStateTransferred();
}

TEST_F(TransferPipeline, TheReceiverVerifiesRowsOnItsBackgroundThread) {
  receiving.Hold();
  RunUntilSent(1);
  world.loop.RunFor(Duration::Seconds(1));
  EXPECT_EQ(received_bytes(), 0U);
  receiving.Release();
  ExpectStateTransferred();
}

TEST_F(TransferPipeline, ChunksThatWereBuiltForAnAbandonedAttemptAreNotSentInTheNextOne) {
  RunUntilSent(20);
  sending.Hold();
  world.Crash(2);
  world.Start(2);
  ASSERT_TRUE(world.RunUntil([&] { return sending.waiting() > 2; }));
  sending.Release();
  ExpectStateTransferred();
  EXPECT_GE(world.node(1).status().transfers.resumed, 1U);
}

TEST_F(TransferPipeline, ChunksThatWereVerifiedForAnAbandonedAttemptAreNotStagedTwice) {
  RunUntilSent(20);
  receiving.Hold();
  ASSERT_TRUE(world.RunUntil([&] { return world.node(1).status().transfers.resumed > 0; }));
  receiving.Release();
  ExpectStateTransferred();
  EXPECT_FALSE(world[2].trace.Has("is corrupt"));
}

TEST_F(TransferPipeline, TheReceiverKeepsItsChunksWhileTheSendersBackgroundThreadIsBusy) {
  world[2].options.snapshot_pin_keep = Duration::Millis(100);
  RunUntilSent(20);
  sending.Hold();
  world.loop.RunFor(Duration::Seconds(1));
  EXPECT_TRUE(store.Staged());
  sending.Release();
  ExpectStateTransferred();
}

TEST_F(TransferPipeline, AStalledDiskOfTheReceiverStopsTheSenderAcrossAttempts) {
  disk.Hold();
  RunUntilSent(1);
  world.loop.RunFor(Duration::Seconds(1));
  const std::uint64_t before = received_bytes();
  EXPECT_LT(before, 24 * kChunkBytes);
  ASSERT_TRUE(world.RunUntil([&] { return world.node(1).status().transfers.send_failures >= 2; }));
  EXPECT_EQ(received_bytes(), before);
  disk.Release();
  ExpectStateTransferred();
}

TEST_F(TransferPipeline, AFailedWriteOfRowsStopsTheReceiver) {
  store.writes_succeed = false;
  world.Start(2);
  ASSERT_TRUE(world.RunUntil([&] { return world[2].exit.has_value(); }));
  EXPECT_EQ(world[2].exit->reason, ExitReason::kStateFailed);
}

TEST(ChunkRows, AreTheBytesOfTheProtobufMessage) {
  const std::vector<sm::Row> rows = {{"", ""}, {"k", ""}, {"", "v"}, {std::string(127, 'k'), std::string(20'000, 'v')}};
  pb::StateRows message;
  std::string serialized;
  for (const auto& [key, value] : rows) {
    pb::StateRow& row = *message.add_rows();
    row.set_key(key);
    row.set_value(value);
    sm::AppendRow(key, value, serialized);
  }
  EXPECT_EQ(serialized, message.SerializeAsString());
  const auto parsed = sm::ParseRows(serialized);
  ASSERT_TRUE(parsed.has_value());
  EXPECT_EQ(std::vector<sm::Row>(parsed->rows.begin(), parsed->rows.end()), rows);
}

TEST(ChunkRows, UnknownFieldsAreSkippedAndTruncatedRowsAreRefused) {
  std::string serialized = "\x10\x07\x1a\x01x";  // unknown fields: a varint in field 2, and bytes in field 3
  const std::size_t unknown = serialized.size();
  sm::AppendRow("key", "value", serialized);
  const auto parsed = sm::ParseRows(serialized);
  ASSERT_TRUE(parsed.has_value());
  EXPECT_EQ(parsed->rows.size(), 1U);
  for (std::size_t size = unknown + 1; size < serialized.size(); ++size) {
    EXPECT_FALSE(sm::ParseRows(serialized.substr(0, size)).has_value()) << size;
  }
}

}  // namespace
}  // namespace metasrv::node
