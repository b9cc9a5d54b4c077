// Tests on a simulated disk that the state store writes no row before the log entry that produced it is durable.
#include "stores/log/log_barrier.h"

#include <gtest/gtest.h>

#include "io/sim/disk/sim_engine.h"
#include "io/sim/sim_machine.h"
#include "stores/log/segment_log.h"
#include "stores/state/state_store.h"

namespace metasrv::io {
namespace {

class StateWithLogBarrier : public testing::Test {
 protected:
  void SetUp() override { Open(); }
  void TearDown() override { Close(); }

  void Open() {
    machine_.PowerOn();
    barrier_ = {};
    const StorageEnv env{machine_.disk().files(), machine_.disk(), machine_.clock(), machine_.loop(), 0};
    log_ = stores::OpenSegmentLog({.directory = "/log", .segment_bytes = 1U << 16U, .barrier = &barrier_}, env).value();
    auto engine = SimEngine::Open({.directory = "/state"}, images_, env.files).value();
    state_ = stores::StateStore::Open({.table_bytes = kTableBytes, .log_barrier = &barrier_}, std::move(engine), env)
                 .value();
  }
  void Close() {
    if (machine_.running()) machine_.Shutdown();
    log_.reset();
    state_.reset();
  }
  // Starts a log write of one entry, and writes the entry's row to the state without waiting for the fsync.
  void AppendAndApply(std::size_t value_bytes) {
    LogBatch entry;
    entry.append.push_back(Entry::Blank({Term(1), NodeId(1), LogIndex(0)}));
    log_->Write(std::move(entry), [](const auto&) {});
    sm::WriteBatch row;
    row.Put("k", std::string(value_bytes, 'v'));
    ASSERT_TRUE(state_->Write(std::move(row)));
  }

  static constexpr std::size_t kTableBytes = std::size_t{16} << 10U;
  World world_{1};
  SimNetwork network_{world_};
  SimMachine machine_{world_, network_, NodeId(1), Endpoint{.host = "n1", .port = 1}};
  SimEngineImages images_;
  stores::LogBarrier barrier_;
  std::unique_ptr<LogStore> log_;
  std::unique_ptr<stores::StateStore> state_;
};

TEST_F(StateWithLogBarrier, CompletesAFlushOnlyAfterTheLogWrite) {
  machine_.disk().SetStalled(true, DiskPart::kLog);
  AppendAndApply(1);
  bool is_flushed = false;
  state_->Flush([&](bool ok) { is_flushed = ok; });
  world_.RunFor(Duration::Seconds(20));
  EXPECT_FALSE(is_flushed);
  machine_.disk().SetStalled(false, DiskPart::kLog);
  world_.RunFor(Duration::Seconds(1));
  EXPECT_TRUE(is_flushed);
}

TEST_F(StateWithLogBarrier, ReportsAFullTableAsBacklogAndKeepsItOffTheDisk) {
  machine_.disk().SetStalled(true, DiskPart::kLog);
  AppendAndApply(kTableBytes);
  world_.RunFor(Duration::Seconds(20));
  EXPECT_TRUE(state_->IsBacklogged());
  machine_.Crash();
  Close();
  Open();
  EXPECT_EQ(state_->Get("k"), std::nullopt);
}

TEST_F(StateWithLogBarrier, FlushesAtItsCloseWhatTheClosingLogHasWritten) {
  AppendAndApply(1);
  Close();
  Open();
  EXPECT_EQ(state_->Get("k"), "v");
  EXPECT_EQ(log_->Load()->entries.size(), 1U);
}

TEST_F(StateWithLogBarrier, FlushesNothingAfterAFailedLogWrite) {
  machine_.disk().FailNext(DiskPart::kLog);
  AppendAndApply(1);
  world_.RunFor(Duration::Seconds(1));
  Close();
  Open();
  EXPECT_EQ(state_->Get("k"), std::nullopt);
}

}  // namespace
}  // namespace metasrv::io
