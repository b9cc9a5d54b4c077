// StateStore under a file system that loses power at any chosen call. The oracle: what is found is the state after
// some prefix of the issued operations that includes everything reported durable.

#include <gtest/gtest.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "io/real/rocks/rocks_engine.h"
#include "tests/io/small_bulk_table.h"
#include "tests/io/state_world.h"
#include "tests/support/lying_fs.h"
#include "tests/support/pump_loop.h"
#include "tests/support/sweep_stride.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

constexpr std::uint64_t kSteps = 24;
// Two opens, a bulk write, an install, and a flush of each kind.
constexpr std::uint64_t kFewSteps = 8;
// A failed read of one of these ends the process.
constexpr const char* kIngestedFiles = "rows.new";

class CrashRun {
 public:
  explicit CrashRun(std::uint64_t seed)
      : prng_(seed), disk_(std::make_shared<LyingFs>(dir_ / "graveyard")), env_(NewEnvOver(disk_)) {}

  LyingFs& disk() { return *disk_; }

  // Writes, flushes, replaces and reopens the state, until the end or the first failure.
  void Work(std::uint64_t steps) {
    if (!Open()) return;
    for (std::uint64_t step = 1; step <= steps; ++step) {
      const bool ok = step % 9 == 5 ? Install(step) : (step % 9 == 2 ? WriteBulk(step) : Write(step));
      if (!ok || ((step % 4 == 0 || step == 6) && !Flush())) break;
      if (step == 6 && !Reopen()) return;
    }
    failure_ = store_->failure();
    Close();
  }
  // Work(kFewSteps) has reached its end, or the store has named the error of the file system.
  void ExpectNoFailureBut(const std::string& cause) const {
    if (failure_) {
      EXPECT_TRUE(failure_->detail.contains(cause)) << failure_->detail;
    } else {
      EXPECT_EQ(durable_, kFewSteps);
    }
  }
  void PowerCut(LyingFs::Keep keep) {
    disk_->PowerOff();
    Close();
    disk_->PowerOn(prng_, keep);
  }
  void ExpectAPrefix() {
    ASSERT_TRUE(Open());
    const std::string found = Show(*store_);
    const auto from = texts_.begin() + static_cast<std::ptrdiff_t>(durable_);
    EXPECT_TRUE(std::find(from, texts_.end(), found) != texts_.end())
        << durable_ << " of " << texts_.size() - 1 << " steps were durable; found " << found;
    for (const auto& file : std::filesystem::directory_iterator(dir_ / "state")) {
      EXPECT_FALSE(file.path().filename().string().starts_with("rows.new")) << file.path();
    }
    // And the store is of use.
    EXPECT_TRUE(Write(100));
    EXPECT_TRUE(Flush());
    Close();
  }

 private:
  bool Open() {
    io::RocksStateOptions options;
    options.directory = dir_ / "state";
    options.env = env_.get();
    options.table_bytes = std::size_t{16} << 10U;
    options.reclaim_interval = std::chrono::milliseconds(5);  // so that compactions are interrupted, too
    auto opened = io::OpenRocksState(options, loop_);
    if (!opened) failure_ = opened.error();
    if (!opened) return false;
    store_ = *std::move(opened);
    return true;
  }
  bool Reopen() {
    Close();
    return Open();
  }
  void Close() {
    view_.reset();
    store_.reset();
    loop_.Clear();
  }

  bool Write(std::uint64_t step) {
    sm::WriteBatch batch;
    for (int i = 0; i < 5; ++i) batch.Put("k" + std::to_string(prng_.Below(20)), std::to_string(step));
    batch.Put("large", std::string(4000, static_cast<char>('a' + step % 26)));
    batch.Delete("k" + std::to_string(prng_.Below(20)));
    ApplyTo(model_, batch);
    texts_.push_back(Show(model_));
    // An open view sends the next flush through RocksDB's memtable.
    if (step % 8 == 0) view_ = store_->NewSnapshot();
    return store_->Write(std::move(batch));
  }
  bool WriteBulk(std::uint64_t step) {
    const SmallBulkTable small_table;
    const auto bulk = store_->NewBulkWrite();
    for (int parts = 0; parts < 3; ++parts) {
      sm::WriteBatch part;
      for (int i = 0; i < 4; ++i) part.Delete("k" + std::to_string(prng_.Below(20)));
      part.Put("bulk" + std::to_string(parts), std::to_string(step));
      ApplyTo(model_, part);
      bulk->Add(std::move(part));
    }
    texts_.push_back(Show(model_));
    return Await([&bulk](auto done) { bulk->Commit(std::move(done)); });
  }
  bool Flush() {
    return Await([this](auto done) { store_->Flush(std::move(done)); });
  }
  bool Install(std::uint64_t step) {
    model_.clear();
    for (int i = 0; i < 30; ++i) model_["i" + std::to_string(i)] = std::string(500, static_cast<char>('a' + step % 26));
    texts_.push_back(Show(model_));
    const auto installer = store_->NewInstaller();
    for (const auto& row : model_) installer->Add({row});
    return Await([&installer](auto done) { installer->Commit(std::move(done)); });
  }
  template <class Start>
  bool Await(Start start) {
    std::optional<bool> answer;
    start([&answer](bool ok) { answer = ok; });
    loop_.RunUntil([&] { return answer.has_value(); });
    if (*answer) durable_ = texts_.size() - 1;
    return *answer;
  }

  TempDir dir_;
  Prng prng_;
  std::shared_ptr<LyingFs> disk_;
  std::unique_ptr<rocksdb::Env> env_;
  PumpLoop loop_;
  std::unique_ptr<stores::StateStore> store_;
  std::shared_ptr<const sm::Snapshot> view_;
  std::map<std::string, std::string> model_;
  std::vector<std::string> texts_ = {""};  // the state after each step, in order
  std::size_t durable_ = 0;
  std::optional<io::Error> failure_;
};

std::uint64_t CallsOfTheWorkload(std::uint64_t steps) {
  CrashRun run(0);
  run.Work(steps);
  return run.disk().calls();
}

TEST(RocksStateCrash, APowerCutAtAnyCallLeavesAPrefixWithEverythingThatWasDurable) {
  const std::uint64_t calls = CallsOfTheWorkload(kSteps);
  ASSERT_GT(calls, 50U);
  for (std::uint64_t call = 1; call <= calls; call += SweepStride()) {
    SCOPED_TRACE("power off at call " + std::to_string(call));
    CrashRun run(call);
    run.disk().PowerOffAtCall(call);
    run.Work(kSteps);
    run.PowerCut(call % 2 == 0 ? LyingFs::Keep::kNothing : LyingFs::Keep::kPrefix);
    run.ExpectAPrefix();
  }
}

TEST(RocksStateCrash, AnErrorAtAnyCallIsNamedAndARestartFindsAPrefix) {
  const std::uint64_t calls = CallsOfTheWorkload(kFewSteps);
  for (std::uint64_t number = 2; number < 2 * calls + 2; number += SweepStride()) {
    const std::uint64_t call = number / 2;
    const bool has_power_cut = number % 2 == 0;
    SCOPED_TRACE("error at call " + std::to_string(call) + (has_power_cut ? ", then a power cut" : ""));
    CrashRun run(call);
    run.disk().FailAtCall(call, rocksdb::IOStatus::IOError("planted"), call % 3 == 0);
    run.Work(kFewSteps);
    run.ExpectNoFailureBut("planted");
    if (has_power_cut) run.PowerCut(LyingFs::Keep::kPrefix);
    run.disk().FailAtCall(0, {}, false);
    run.ExpectAPrefix();
  }
}

// RocksDB's own file system reports EACCES and ENOTDIR as "not found".
TEST(RocksStateCrash, AnErrorAtAnyQueryIsNeverTakenForAbsence) {
  CrashRun counted(0);
  counted.disk().SpareReadsOf(kIngestedFiles);
  counted.Work(kFewSteps);
  for (std::uint64_t query = 1; query <= counted.disk().queries(); query += SweepStride()) {
    for (const auto& error : {rocksdb::IOStatus::IOError("planted"), rocksdb::IOStatus::NotFound("planted")}) {
      SCOPED_TRACE(error.ToString() + " at query " + std::to_string(query));
      CrashRun run(query);
      run.disk().SpareReadsOf(kIngestedFiles);
      run.disk().FailAtQuery(query, error);
      run.Work(kFewSteps);
      run.ExpectNoFailureBut("planted");
      run.PowerCut(LyingFs::Keep::kPrefix);
      run.ExpectAPrefix();
    }
  }
}

TEST(RocksStateCrash, AFileSystemWithoutHardLinksKeepsEverything) {
  CrashRun run(1);
  run.disk().RefuseLinks();
  run.Work(kFewSteps);
  run.ExpectNoFailureBut("no failure");
  run.PowerCut(LyingFs::Keep::kNothing);
  run.ExpectAPrefix();
}

// An engine with rows in several files, beside the range tombstone of a dropped generation.
class RocksFiles : public testing::Test {
 protected:
  static constexpr std::uint64_t kRows = 120;

  RocksFiles() {
    const auto engine = io::OpenRocksEngine({.directory = options_.directory}).value();
    for (std::uint64_t first = 0; first < 4; ++first) {
      const auto files = engine->NewFiles(stores::FileUse::kChanges);
      files->Add(1, "old", "1");
      for (std::uint64_t i = first; i < kRows; i += 4) files->Add(2, Numbered("k", i), std::string(1000, 'v'));
      files->Ingest();
      CHECK(files->status() && engine->Drop(1, 2));
    }
    CHECK(engine->Flush());
  }

  static bool IngestFirstRow(stores::StateEngine& engine) {
    const auto files = engine.NewFiles(stores::FileUse::kChanges);
    files->Add(2, Numbered("k", 0), "v");
    files->Ingest();
    return files->status().has_value();
  }
  void FailNextSyncOfManifest() {
    std::string name;
    std::ifstream(options_.directory + "/CURRENT") >> name;
    disk_->FailNextSync(name);
  }
  void ExpectAllRowsAfterRestart() {
    const auto engine = io::OpenRocksEngine(options_);
    ASSERT_TRUE(engine.has_value()) << engine.error().detail;
    EXPECT_EQ(CountRows(*(*engine)->Freeze(2)), kRows);
  }
  static std::uint64_t CountRows(const stores::FrozenRows& rows) {
    std::uint64_t count = 0;
    for (const auto row = rows.Scan("", "", stores::ReadMode::kBlocking); row->Valid(); row->Next()) ++count;
    return count;
  }

  TempDir dir_;
  std::shared_ptr<LyingFs> disk_ = std::make_shared<LyingFs>(dir_ / "graveyard");
  std::unique_ptr<rocksdb::Env> env_ = NewEnvOver(disk_);
  io::RocksStateOptions options_{.directory = dir_ / "state", .env = env_.get()};
};

// As after `cp -a`: the files may be in the page cache only.
TEST_F(RocksFiles, AStartSyncsTheFilesThatItFinds) {
  const auto engine = io::OpenRocksEngine(options_).value();
  for (const auto& file : std::filesystem::directory_iterator(options_.directory)) {
    EXPECT_TRUE(file.path().extension() != ".sst" || disk_->WasSynced(file.path())) << file.path();
  }
}

// A node replaces a state that is corrupt.
TEST_F(RocksFiles, AnErrorAtAnyQueryOfAStartIsNeverTakenForCorruption) {
  for (const bool read_only : {true, false}) {
    options_.read_only = read_only;
    const std::uint64_t before = disk_->queries();
    ASSERT_TRUE(io::OpenRocksEngine(options_));
    const std::uint64_t count = disk_->queries() - before;
    for (std::uint64_t query = 1; query <= count; ++query) {
      disk_->FailAtQuery(query, rocksdb::IOStatus::IOError("Permission denied"));
      const auto engine = io::OpenRocksEngine(options_);
      EXPECT_TRUE(engine || engine.error().kind == io::ErrorKind::kIo) << query << ": " << engine.error().detail;
    }
    disk_->FailAtQuery(UINT32_MAX, rocksdb::IOStatus::OK());
  }
}

TEST_F(RocksFiles, EveryBuildWritesTablesOfFormat5AndNamesANewerOneThatItCannotRead) {
  constexpr std::streamoff kVersionFromEnd = -12;
  for (const auto& file : std::filesystem::directory_iterator(options_.directory)) {
    if (file.path().extension() != ".sst") continue;
    std::fstream table(file.path());
    EXPECT_EQ(table.seekg(kVersionFromEnd, std::ios::end).get(), 5);
    table.seekp(kVersionFromEnd, std::ios::end).put(6);
  }
  if (ROCKSDB_MAJOR >= 9) return;  // it reads format 6, whose footer is another
  const auto engine = io::OpenRocksEngine(options_);
  ASSERT_FALSE(engine);
  EXPECT_EQ(engine.error().kind, io::ErrorKind::kIncompatible) << engine.error().detail;
}

TEST_F(RocksFiles, AnEngineChangesNothingInADirectoryThatHasTakenThePlaceOfItsOwn) {
  {
    const auto engine = io::OpenRocksEngine({.directory = options_.directory}).value();
    std::filesystem::rename(options_.directory, dir_ / "hidden");
    std::filesystem::copy(dir_ / "hidden", options_.directory);
    EXPECT_FALSE(IngestFirstRow(*engine));
    static_cast<void>(engine->DropUnread(2));
  }
  ExpectAllRowsAfterRestart();
}

// The record of the change is in the MANIFEST all the same, so the next start needs the new tables.
TEST_F(RocksFiles, AnIngestionWhoseManifestIsNotSyncedKeepsItsTable) {
  {
    const auto engine = io::OpenRocksEngine(options_).value();
    // An ingestion syncs the MANIFEST twice, and reads its file in between.
    disk_->AtNextRead([this] { FailNextSyncOfManifest(); });
    EXPECT_FALSE(IngestFirstRow(*engine));
  }
  ExpectAllRowsAfterRestart();
}

TEST_F(RocksFiles, ACompactionWhoseManifestIsNotSyncedKeepsItsTables) {
  {
    const auto engine = io::OpenRocksEngine(options_).value();
    for (int file = 0; file < 12; ++file) ASSERT_TRUE(IngestFirstRow(*engine));
    FailNextSyncOfManifest();
    std::promise<void> failed;
    const auto compaction = engine->StartCompaction(
        2, {.before_round = [](bool, bool) {}, .on_failure = [&failed](const io::Error&) { failed.set_value(); }});
    failed.get_future().wait();
  }
  ExpectAllRowsAfterRestart();
}

TEST_F(RocksFiles, AScanNeverGoesOnAfterAFailedRead) {
  options_.on_bad_read = [](const io::Error& error) { throw std::runtime_error(error.detail); };
  for (std::uint64_t query = 1;; ++query) {
    const auto rows = io::OpenRocksEngine(options_).value()->Freeze(2);
    const std::uint64_t failing = disk_->queries() + query;
    disk_->FailAtQuery(query, rocksdb::IOStatus::IOError("planted"));
    try {
      ASSERT_EQ(CountRows(*rows), kRows) << "query " << query;
      ASSERT_LT(disk_->queries(), failing);
      ASSERT_GT(query, 10U);
      return;
    } catch (const std::runtime_error& error) {
      EXPECT_TRUE(std::string(error.what()).contains("planted")) << error.what();
    }
  }
}

TEST_F(RocksFiles, ADropAfterAFailedReadFailsOrDeletesTheRows) {
  for (std::uint64_t query = 1; query <= 12; ++query) {
    const auto engine = io::OpenRocksEngine(options_).value();
    disk_->FailAtQuery(query, rocksdb::IOStatus::IOError("planted"));
    const bool is_dropped = engine->Drop(2, 3).has_value();
    disk_->FailAtQuery(0, {});
    EXPECT_EQ(CountRows(*engine->Freeze(2)), is_dropped ? 0 : kRows) << "query " << query;
    if (is_dropped) return;
  }
}

TEST_F(RocksFiles, AnEngineKeepsToItsLimitOfOpenFilesAndANonBlockingReadOpensNone) {
  const auto open_files = [] { return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {}); };
  const auto before = open_files();
  const auto engine = io::OpenRocksEngine({.directory = options_.directory, .open_files_max = 32}).value();
  for (std::uint64_t i = 0; i < 64; ++i) {
    const auto files = engine->NewFiles(stores::FileUse::kChanges);
    files->Add(3, Numbered("k", i), "v");
    files->Ingest();
  }
  const auto rows = engine->Freeze(3);
  for (std::uint64_t i = 0; i < 64; ++i) EXPECT_EQ(rows->Get(Numbered("k", i), stores::ReadMode::kBlocking), "v");
  EXPECT_LE(open_files() - before, 32);
  std::uint64_t blocked = 0;
  for (std::uint64_t i = 0; i < 64; ++i) blocked += rows->TryGet(Numbered("k", i)).has_value() ? 0 : 1;
  EXPECT_GE(blocked, 32U);
}

TEST(RocksStateDeathTest, AFailedReadOfAFileThatIsBeingIngestedEndsTheProcess) {
  testing::FLAGS_gtest_death_test_style = "threadsafe";
  const auto fail_read = [](std::uint64_t number) {
    CrashRun run(1);
    LyingFs& disk = run.disk();
    disk.AtNextRead([&disk, number] { disk.FailAtQuery(number, rocksdb::IOStatus::IOError("planted")); });
    run.Work(kFewSteps);
  };
  for (std::uint64_t number = 1; number <= 6; ++number) {
    EXPECT_EXIT(fail_read(number), testing::ExitedWithCode(1), "fatal: .*read state.*planted");
  }
}

TEST(RocksStateDeathTest, AReadThatFailsEndsTheProcess) {
  testing::FLAGS_gtest_death_test_style = "threadsafe";
  const auto read_damaged = [] {
    const TempDir dir;
    PumpLoop loop;
    io::RocksStateOptions options;
    options.directory = dir / "state";
    auto store = *io::OpenRocksState(options, loop);
    std::string noise;  // so that it is not compressed to next to nothing
    for (Prng prng(1); noise.size() < 100000;) noise += static_cast<char>(prng.Below(256));
    for (const char* key : {"a", "b", "c"}) static_cast<void>(store->Write(Putting(key, noise)));
    bool flushed = false;
    store->Flush([&](bool) { flushed = true; });
    loop.RunUntil([&] { return flushed; });
    store.reset();
    for (const auto& file : std::filesystem::directory_iterator(options.directory)) {
      if (file.path().extension() != ".sst") continue;
      std::fstream table(file.path(), std::ios::in | std::ios::out | std::ios::binary);
      table.seekp(100);
      table << "damage";
    }
    store = *io::OpenRocksState(options, loop);
    static_cast<void>(store->Get("a"));
  };
  EXPECT_EXIT(read_damaged(), testing::ExitedWithCode(1), "fatal: corrupt data: read state");
}

}  // namespace
}  // namespace metasrv::test
