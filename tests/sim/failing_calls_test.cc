// Fails each file system call of a start, a flush, an import and a takeover in turn, with an error or a process crash,
// and with or without a power cut afterwards. No acknowledged data may be lost, and each error must name its cause.
#include <gtest/gtest.h>

#include <cerrno>
#include <cstring>
#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "io/files.h"
#include "io/sim/sim_clock.h"
#include "io/sim/world.h"
#include "sim/storage/log_ledger.h"
#include "sim/storage/offline.h"
#include "sm/layout.h"
#include "sm/row_codec.h"
#include "stores/open/node_stores.h"
#include "stores/open/waiting_loop.h"

namespace metasrv::sim {
namespace {

// Returns a backup with 40 log entries and `records` records.
std::vector<std::string> BackupOf(int records) {
  const auto id = [](int index) {
    return R"({"leader_id":{"term":1,"node_id":1},"index":)" + std::to_string(index) + "}";
  };
  std::vector<std::string> lines = {
      R"(["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}])", R"(["raft_log",{"NodeId":1}])",
      R"(["raft_log",{"Vote":{"leader_id":{"term":1,"node_id":1},"committed":true}}])",
      R"(["raft_log",{"Committed":)" + id(50) + "}]", R"(["raft_log",{"Purged":)" + id(10) + "}]"};
  for (int i = 11; i <= 50; ++i)
    lines.push_back(R"(["raft_log",{"LogEntry":{"log_id":)" + id(i) + R"(,"payload":"Blank"}}])");
  const std::string state = R"(["state_machine/0",{)";
  lines.push_back(state + R"("Sequences":{"key":"generic-kv","value":100}}])");
  lines.push_back(state + R"("StateMachineMeta":{"key":"LastApplied","value":{"LogId":)" + id(50) + "}}}]");
  lines.push_back(state + R"("StateMachineMeta":{"key":"LastMembership","value":{"Membership":{"log_id":null,)"
                          R"("membership":{"configs":[[1]],"nodes":{"1":{}}}}}}}])");
  for (int i = 1; i <= records; ++i) {
    lines.push_back(state + R"("GenericKV":{"key":"k)" + std::to_string(100 + i) + R"(","value":{"seq":)" +
                    std::to_string(i) + R"(,"meta":null,"data":[1,2,3]}}}])");
  }
  return lines;
}

// The errno of the failing call (0 means a process crash), and whether a power cut follows.
using Failure = std::tuple<int, bool>;

class EachFailingCall : public testing::TestWithParam<Failure> {
 protected:
  using Action = std::function<io::Result<void>()>;

  EachFailingCall() { EXPECT_TRUE(ImportImage(backend_, old_)); }

  // Runs `action` on the current directory contents once for each of its file system calls, and fails that call. After
  // each run, restarts the stores and passes `check` whether `action` succeeded.
  void ForEachCall(const Action& action, const std::function<void(bool succeeded)>& check, bool is_synced = true) {
    const io::SimFileSystem::Image before = files_.TakeImage();
    const auto [error, cuts_power] = GetParam();
    std::uint64_t failures = 0;
    for (std::uint64_t victim = 0, calls = 0; victim <= calls && !HasFailure(); ++victim) {
      SCOPED_TRACE("call " + std::to_string(victim));
      files_.Load(before, is_synced);
      calls = 0;
      files_.SetInterceptor([&, error = error](io::FileCall, const std::string&) {
        return calls++ == victim ? io::CallFault{.error = error, .halts = error == 0} : io::CallFault();
      });
      const io::Result<void> result = action();
      files_.SetInterceptor({});
      if (!result) ExpectCause(result.error(), error == 0 ? EIO : error);
      failures += result ? 0 : 1;
      // After a failed start on an unsynced copy, the operator must copy again.
      if (!is_synced && !result) continue;
      if (cuts_power) files_.CutPower();
      files_.Restart();
      const auto started = StartAndStop(backend_);
      ASSERT_TRUE(started) << started.error().detail;
      check(result.has_value());
    }
    EXPECT_GT(failures, 10U);
  }

  static void ExpectCause(const io::Error& error, int code) {
    EXPECT_EQ(error.kind, code == ENOSPC ? io::ErrorKind::kNoSpace : io::ErrorKind::kIo) << error.detail;
    EXPECT_TRUE(error.detail.contains(std::strerror(code)) && error.detail.contains("/")) << error.detail;
  }
  DiskImage Content() { return ReadDirectory(backend_, images_).value(); }

  io::World world_{1};
  io::SimClock clock_{world_, {}, Duration()};
  io::SimFileSystem files_{1};
  io::SimEngineImages images_;
  io::InlineWorkers workers_;
  Prng random_{1};
  const stores::Backend backend_ = MakeBackend({8192, 4096, images_}, files_, workers_, clock_, random_);
  const DiskImage old_ = ImportLines(BackupOf(5)).value();
  const DiskImage new_ = ImportLines(BackupOf(60)).value();
};

TEST_P(EachFailingCall, OfTheFirstStartLeavesADirectoryThatStarts) {
  files_.Load(nullptr);
  ForEachCall([this] { return StartAndStop(backend_); }, [this](bool) { EXPECT_TRUE(HasSameContent(Content(), {})); });
}

TEST_P(EachFailingCall, OfAStartLosesNothing) {
  ForEachCall([this] { return StartAndStop(backend_); },
              [this](bool) { EXPECT_TRUE(HasSameContent(Content(), old_)); });
}

TEST_P(EachFailingCall, OfAStartOnAnUnsyncedCopyFailsItOrLeavesTheCopyDurable) {
  ForEachCall([this] { return StartAndStop(backend_); }, [this](bool) { EXPECT_TRUE(HasSameContent(Content(), old_)); },
              false);
}

TEST_P(EachFailingCall, OfAStartThatFinishesAnImportKeepsTheNewData) {
  files_.SetInterceptor([](io::FileCall call, const std::string& path) {
    return io::CallFault{.halts = call == io::FileCall::kRename && path.ends_with("df_meta.importing")};
  });
  ASSERT_FALSE(ImportImage(backend_, new_));
  ForEachCall([this] { return StartAndStop(backend_); },
              [this](bool) { EXPECT_TRUE(HasSameContent(Content(), new_)); });
}

TEST_P(EachFailingCall, OfWritesFlushesAndPurgesLosesNothingThatWasAcknowledged) {
  LogLedger ledger;
  std::size_t flushed_rows = 0;
  const auto round = [&](stores::NodeStores& stores, stores::WaitingLoop& loop) {
    io::LogBatch batch;
    batch.purge_to = ledger.issued().last();
    batch.append.push_back(Entry::Normal({Term(1), NodeId(1), ledger.issued().end()}, std::string(3000, 'x')));
    ledger.Issue(batch);
    io::Result<void> result;
    stores.log().Write(batch, [&](const io::Result<void>& written) {
      result = written;
      if (result) ledger.Complete();
    });
    loop.RunReady();
    loop.RunReady();
    sm::WriteBatch row;
    row.Put("row" + std::to_string(flushed_rows), "value");
    row.Put(std::string(sm::kLastAppliedRow), sm::ToProto(*ledger.issued().last()).SerializeAsString());
    if (result && stores.state().Write(row)) stores.state().Flush([&](bool ok) { flushed_rows += ok ? 1 : 0; });
    loop.RunReady();
    const auto failure = stores.state().failure();
    return failure ? std::unexpected(*failure) : result;
  };
  const auto serve = [&]() -> io::Result<void> {
    ledger.Reset(old_.log);
    flushed_rows = 0;
    stores::WaitingLoop loop;
    const auto stores = stores::NodeStores::Open(backend_, {.raft_dir = kRaftDir}, loop);
    if (!stores) return std::unexpected(stores.error());
    io::Result<void> result;
    for (int i = 0; i < 6 && result; ++i) result = round(**stores, loop);
    return result;
  };
  ForEachCall(serve, [&](bool succeeded) {
    const DiskImage found = Content();
    EXPECT_TRUE(ledger.Permits(found.log));
    EXPECT_GE(found.state.size(), old_.state.size() + flushed_rows);
    EXPECT_EQ(succeeded, flushed_rows == 6);
  });
}

TEST_P(EachFailingCall, OfAnImportLeavesTheOldDataOrTheNew) {
  ForEachCall([this] { return ImportImage(backend_, new_); },
              [this](bool succeeded) {
                const DiskImage found = Content();
                EXPECT_TRUE(HasSameContent(found, new_) || (!succeeded && HasSameContent(found, old_)));
              });
}

TEST_P(EachFailingCall, OfATakeoverLosesNothingAndKeepsUpstreamsFiles) {
  files_.Load(nullptr);
  ASSERT_TRUE(WriteUpstreamDirectory(files_, BackupOf(60), random_));
  const auto names = io::ListIfPresent(files_, "/data/raft/df_meta/V004/log").value();
  const DiskImage converted = TakeOverLines(BackupOf(60)).value();
  ForEachCall([this] { return StartAndStop(backend_); },
              [&](bool) {
                EXPECT_TRUE(HasSameContent(Content(), converted));
                EXPECT_EQ(io::ListIfPresent(files_, "/data/raft/df_meta.databend-meta/V004/log"), names);
              });
}

TEST_P(EachFailingCall, OfASecondTakeoverKeepsTheFilesOfEveryConversion) {
  const std::string kept = "/data/raft/df_meta.databend-meta";
  files_.Load(nullptr);
  ASSERT_TRUE(WriteUpstreamDirectory(files_, BackupOf(60), random_));
  ASSERT_TRUE(io::CreateDirectories(files_, kept + "/first"));
  ASSERT_TRUE(io::CreateDirectories(files_, kept + ".2/second"));
  const auto names = io::ListIfPresent(files_, "/data/raft/df_meta/V004/log").value();
  ForEachCall([this] { return StartAndStop(backend_); },
              [&](bool) {
                EXPECT_EQ(io::ListIfPresent(files_, kept + "/V004/log"), names);
                EXPECT_EQ(io::Exists(files_, kept + ".earlier.1/first"), true);
                EXPECT_EQ(io::Exists(files_, kept + ".earlier.2/second"), true);
              });
}

INSTANTIATE_TEST_SUITE_P(Failures, EachFailingCall, testing::Combine(testing::Values(EIO, ENOSPC, 0), testing::Bool()));

}  // namespace
}  // namespace metasrv::sim
