// Tests the contract of io::StateEngine, on RocksDB and on SimEngine.

#include <gtest/gtest.h>
#include <algorithm>

#include <algorithm>
#include <cerrno>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/real/rocks/rocks_engine.h"
#include "io/sim/disk/sim_engine.h"
#include "io/sim/disk/sim_file_system.h"
#include "tests/io/state_world.h"
#include "tests/support/lying_fs.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

using stores::Generation;
using EngineResult = io::Result<std::shared_ptr<stores::StateEngine>>;

// A disk that holds the directory of one engine, and that can lose power or fail an fsync.
class EngineDisk {
 public:
  virtual ~EngineDisk() = default;
  [[nodiscard]] virtual EngineResult Open(bool read_only) = 0;
  virtual void PowerOff() = 0;
  // Requires: the engine and its snapshots have been destroyed.
  virtual void PowerOn() = 0;
  virtual void FailNextSync() = 0;
};

class RocksDisk final : public EngineDisk {
 public:
  explicit RocksDisk(std::uint64_t seed) : prng_(seed) {}
  EngineResult Open(bool read_only) override {
    return io::OpenRocksEngine({.directory = dir_ / "state", .read_only = read_only, .env = env_.get()});
  }
  void PowerOff() override { disk_->PowerOff(); }
  void PowerOn() override { disk_->PowerOn(prng_, LyingFs::Keep::kPrefix); }
  void FailNextSync() override { disk_->FailNextSync(".sst"); }

 private:
  TempDir dir_;
  Prng prng_;
  std::shared_ptr<LyingFs> disk_ = std::make_shared<LyingFs>(dir_ / "graveyard");
  std::unique_ptr<rocksdb::Env> env_ = NewEnvOver(disk_);
};

// The disk of a SimEngine. Every write call transfers only a part of its bytes.
class SimulatedDisk final : public EngineDisk {
 public:
  explicit SimulatedDisk(std::uint64_t seed) : prng_(seed), files_(seed) {
    files_.SetInterceptor([this](io::FileCall call, const std::string&) {
      const bool fails = call == io::FileCall::kSync && fails_sync_;
      if (fails) fails_sync_ = false;
      return io::CallFault{.error = fails ? EIO : 0, .is_short = true, .halts = ++calls_ == halts_at_};
    });
  }
  io::Result<std::shared_ptr<io::SimEngine>> OpenSimulated(bool read_only = false) {
    return io::SimEngine::Open({.directory = "/data/state",
                                .read_only = read_only,
                                .seed = prng_.Next(),
                                .faults = {.would_block_ppm = 100'000},
                                .on_synced = [this](std::uint64_t number) { synced_ = number; }},
                               images_, files_);
  }
  EngineResult Open(bool read_only) override { return OpenSimulated(read_only); }
  void PowerOff() override { files_.CutPower(); }
  void PowerOn() override { files_.Restart(); }
  void FailNextSync() override { fails_sync_ = true; }

  void HaltAtCall(std::uint64_t number) { halts_at_ = calls_ + number; }
  [[nodiscard]] const io::SimEngineImage& synced() const { return images_.At(synced_); }

 private:
  Prng prng_;
  io::SimEngineImages images_;
  io::SimFileSystem files_;
  bool fails_sync_ = false;
  std::uint64_t calls_ = 0;
  std::uint64_t halts_at_ = 0;
  std::uint64_t synced_ = 0;
};

using MakeDisk = std::unique_ptr<EngineDisk> (*)(std::uint64_t seed);

template <class Disk>
std::unique_ptr<EngineDisk> Make(std::uint64_t seed) {
  return std::make_unique<Disk>(seed);
}

std::string ShowRows(const stores::FrozenRows& rows, std::string_view lower = "", std::string_view upper = "") {
  std::string text;
  for (auto row = rows.Scan(lower, upper, stores::ReadMode::kBlocking); row && row->Valid(); row->Next()) {
    text += (text.empty() ? "" : " ") + std::string(row->key()) + "=" + std::string(row->value());
  }
  return text;
}

bool IngestRows(stores::StateEngine& engine, Generation generation, const std::vector<stores::RowChange>& changes) {
  const auto files = engine.NewFiles(stores::FileUse::kChanges);
  for (const auto& [key, value] : changes) files->Add(generation, key, value);
  files->Ingest();
  return files->status().has_value();
}

class StateEngineContract : public testing::TestWithParam<MakeDisk> {
 protected:
  StateEngineContract() { NewDisk(1); }

  void NewDisk(std::uint64_t seed) {
    engine_.reset();
    disk_ = GetParam()(seed);
    Reopen();
  }
  void Reopen(bool read_only = false) {
    engine_.reset();
    engine_ = disk_->Open(read_only).value();
  }
  void CrashAndOpen() {
    disk_->PowerOff();
    engine_.reset();
    disk_->PowerOn();
    Reopen();
  }
  bool Write(Generation generation, const std::vector<stores::RowChange>& changes) {
    return engine_->Write(generation, changes).has_value();
  }
  bool Ingest(Generation generation, const std::vector<stores::RowChange>& changes) {
    return IngestRows(*engine_, generation, changes);
  }
  std::string Rows(Generation generation) { return ShowRows(*engine_->Freeze(generation)); }

  std::unique_ptr<EngineDisk> disk_;
  std::shared_ptr<stores::StateEngine> engine_;
};

TEST_P(StateEngineContract, GenerationsAreSeparateOrderedMaps) {
  ASSERT_TRUE(Write(1, {{"b", "1"}, {"a", "1"}, {"\xff", "1"}}));
  ASSERT_TRUE(Ingest(2, {{"a", "2"}}));
  ASSERT_TRUE(Write(1, {{"b", std::nullopt}}));
  EXPECT_EQ(Rows(1), "a=1 \xff=1");
  EXPECT_EQ(Rows(2), "a=2");
  EXPECT_EQ(Rows(3), "");
  EXPECT_EQ(ShowRows(*engine_->Freeze(1), "a", "\xff"), "a=1");
  EXPECT_EQ(engine_->Get(2, "a").value(), "2");
  EXPECT_EQ(engine_->Get(1, "b").value(), std::nullopt);
}

TEST_P(StateEngineContract, FrozenRowsOutliveChangesTheirGenerationAndTheEngine) {
  ASSERT_TRUE(Write(1, {{"a", "1"}}));
  const auto frozen = engine_->Freeze(1);
  ASSERT_TRUE(Ingest(1, {{"a", "2"}, {"b", "2"}}));
  ASSERT_TRUE(engine_->Drop(1, 2));
  ASSERT_TRUE(engine_->Flush());
  engine_.reset();
  EXPECT_EQ(ShowRows(*frozen), "a=1");
  EXPECT_EQ(frozen->Get("a", stores::ReadMode::kBlocking), "1");
}

TEST_P(StateEngineContract, FilesAreInvisibleUntilIngestedAndTheLaterRowWins) {
  const auto files = engine_->NewFiles(stores::FileUse::kWholeState);
  files->Add(1, "discarded", "1");
  files->Discard();
  files->Add(1, "b", "1");
  files->Add(1, "c", "1");
  files->Add(1, "b", "2");
  files->FinishFile();
  files->Add(1, "c", std::nullopt);
  files->Add(stores::kNoGeneration, "x", "3");
  EXPECT_EQ(Rows(1), "");
  files->Ingest();
  ASSERT_TRUE(files->status());
  CrashAndOpen();
  EXPECT_EQ(Rows(1), "b=2");
  EXPECT_EQ(Rows(stores::kNoGeneration), "x=3");
}

TEST_P(StateEngineContract, ADropDeletesItsGenerationsAndNoLaterRowOfThem) {
  for (Generation generation = 1; generation <= 5; ++generation) ASSERT_TRUE(Ingest(generation, {{"a", "1"}}));
  ASSERT_TRUE(engine_->Drop(1, 1));
  ASSERT_TRUE(engine_->Drop(2, 4));
  ASSERT_TRUE(engine_->DropUnread(5));
  ASSERT_TRUE(Ingest(2, {{"b", "2"}}));
  CrashAndOpen();
  EXPECT_EQ(Rows(1) + "|" + Rows(2) + "|" + Rows(3) + "|" + Rows(4) + "|" + Rows(5), "a=1|b=2||a=1|");
}

// Each change uses its own keys, to check that an ingestion also makes earlier writes durable that it does not overlap.
TEST_P(StateEngineContract, ACrashLeavesAPrefixWithAllUpToTheLastFlushOrIngestion) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    NewDisk(seed);
    Prng prng(seed);
    std::map<std::string, std::string> model;
    std::vector<std::string> possible = {""};
    for (std::uint64_t step = 0; step < 8; ++step) {
      const std::string first = Numbered("k", 2 * step);
      const std::string second = Numbered("k", 2 * step + 1);
      const std::vector<stores::RowChange> changes = {{first, "1"}, {second, "1"}};
      model[first] = model[second] = "1";
      const std::uint64_t choice = prng.Below(5);
      ASSERT_TRUE(choice == 0 ? Ingest(1, changes) : Write(1, changes));
      ASSERT_TRUE(choice != 1 || engine_->Flush());
      if (choice <= 1) possible.clear();
      possible.push_back(Show(model));
    }
    CrashAndOpen();
    const std::string found = Rows(1);
    EXPECT_NE(std::ranges::find(possible, found), possible.end()) << "seed " << seed << ": " << found;
    CrashAndOpen();
    EXPECT_EQ(Rows(1), found);
  }
}

TEST_P(StateEngineContract, AFailedIngestionKeepsItsErrorAndIsAllOrNothing) {
  ASSERT_TRUE(Ingest(1, {{"a", "1"}}));
  disk_->FailNextSync();
  auto files = engine_->NewFiles(stores::FileUse::kChanges);
  files->Add(1, "a", "2");
  files->Add(1, "b", "2");
  files->Ingest();
  files->Add(1, "c", "3");
  files->Ingest();
  EXPECT_EQ(files->status().error().kind, io::ErrorKind::kIo);
  files.reset();
  CrashAndOpen();
  EXPECT_TRUE(Rows(1) == "a=1" || Rows(1) == "a=2 b=2") << Rows(1);
}

TEST_P(StateEngineContract, NonBlockingReadsAgreeOrGiveUp) {
  for (std::uint64_t i = 0; i < 30; ++i) ASSERT_TRUE(Write(1, {{Numbered("k", i), "v"}}));
  const auto frozen = engine_->Freeze(1);
  for (std::uint64_t first = 0; first < 30; ++first) {
    EXPECT_EQ(frozen->TryGet(Numbered("k", first)).value_or("v"), "v");
    const auto rows = frozen->Scan(Numbered("k", first), "", stores::ReadMode::kNonBlocking);
    std::uint64_t next = first;
    for (; rows->Valid(); rows->Next()) ASSERT_EQ(rows->key(), Numbered("k", next++));
    EXPECT_EQ(rows->blocked(), next < 30);
  }
}

TEST_P(StateEngineContract, AReadOnlyEngineChangesAndCreatesNothing) {
  ASSERT_TRUE(Ingest(1, {{"a", "1"}}));
  Reopen(/*read_only=*/true);
  EXPECT_FALSE(Write(1, {{"b", "1"}}));
  EXPECT_FALSE(Ingest(1, {{"c", "1"}}));
  EXPECT_EQ(Rows(1), "a=1");
  EXPECT_FALSE(GetParam()(2)->Open(/*read_only=*/true).has_value());
}

INSTANTIATE_TEST_SUITE_P(RocksDb, StateEngineContract, testing::Values(&Make<RocksDisk>));
INSTANTIATE_TEST_SUITE_P(Simulated, StateEngineContract, testing::Values(&Make<SimulatedDisk>));

TEST(SimEngine, AProcessThatDiesInAnyCallLeavesOneWholeImage) {
  for (std::uint64_t seed = 0; seed < 400; ++seed) {
    SimulatedDisk disk(seed);
    disk.HaltAtCall(1 + seed % 50);
    int durable = 0;
    if (const auto engine = disk.Open(false)) {
      while (IngestRows(**engine, 1, {{"n", std::to_string(durable + 1)}})) ++durable;
    }
    if (seed >= 200) disk.PowerOff();
    disk.PowerOn();
    const int found = std::stoi(disk.Open(false).value()->Get(1, "n").value().value_or("0"));
    EXPECT_TRUE(found == durable || found == durable + 1) << "seed " << seed;
  }
}

TEST(SimEngine, TheSyncedImageHasTheRowsOfTheCurrentGeneration) {
  SimulatedDisk disk(1);
  const auto engine = disk.Open(false).value();
  ASSERT_TRUE(IngestRows(*engine, 2, {{"a", "1"}}));
  ASSERT_TRUE(IngestRows(*engine, 3, {{"b", "1"}, {"c", "1"}}));
  EXPECT_TRUE(disk.synced().CurrentRows().empty());
  ASSERT_TRUE(IngestRows(
      *engine, stores::kNoGeneration,
      {{stores::kCurrentRow, stores::GenerationPrefix(2)}, {stores::kStagedRow, stores::GenerationPrefix(3) + "m"}}));
  EXPECT_NE(disk.synced().CurrentRows().Find("a"), nullptr);
}

}  // namespace
}  // namespace metasrv::test
