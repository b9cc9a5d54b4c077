// Tests which writes the simulated file system loses or keeps at a power cut, and how the simulated disk delays jobs.
#include <gtest/gtest.h>

#include <cerrno>
#include <functional>
#include <set>
#include <string>

#include "io/files.h"
#include "io/sim/disk/sim_disk.h"

namespace metasrv::io {
namespace {

using Outcomes = std::set<std::string>;

// Runs `act` and cuts the power, for many seeds. Returns all results that `look` gives afterwards. The file /a starts
// with two sectors of 'o'.
Outcomes AfterPowerCuts(const std::function<void(FileSystem&)>& act,
                        const std::function<std::string(FileSystem&)>& look) {
  Outcomes outcomes;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SimFileSystem files(seed);
    EXPECT_TRUE(ReplaceFile(files, "/a", std::string(1024, 'o')));
    act(files);
    files.CutPower();
    files.Restart();
    outcomes.insert(look(files));
  }
  return outcomes;
}

// Returns the first byte of each sector of /a, with '0' for a zeroed sector.
std::string SectorsOfA(FileSystem& files) {
  const std::string bytes = ReadFile(files, "/a", 4096).value();
  std::string sectors;
  for (std::size_t at = 0; at < bytes.size(); at += 512) sectors += bytes[at] == '\0' ? '0' : bytes[at];
  return sectors;
}

std::string NamesInRoot(FileSystem& files) {
  const std::vector<std::string> names = ListIfPresent(files, "/").value();
  std::string joined;
  for (const std::string& name : names) joined += name;
  return joined;
}

std::unique_ptr<File> Overwrite(FileSystem& files, OpenMode mode = {.write = true}) {
  auto file = files.Open("/a", mode).value();
  EXPECT_TRUE(WriteAll(*file, 0, std::string(1024, 'n')));
  return file;
}

TEST(PowerCut, KeepsAnySubsetOfTheUnsyncedSectors) {
  EXPECT_EQ(AfterPowerCuts([](FileSystem& files) { Overwrite(files); }, SectorsOfA),
            (Outcomes{"oo", "on", "no", "nn"}));
}

TEST(PowerCut, KeepsWhatWasSyncedOrWrittenSynchronously) {
  EXPECT_EQ(AfterPowerCuts([](FileSystem& files) { EXPECT_TRUE(Overwrite(files)->Sync()); }, SectorsOfA),
            Outcomes{"nn"});
  const auto synchronously = [](FileSystem& files) { Overwrite(files, {.write = true, .sync_writes = true}); };
  EXPECT_EQ(AfterPowerCuts(synchronously, SectorsOfA), Outcomes{"nn"});
}

TEST(PowerCut, MayKeepTheSizeOfAnAppendWithoutItsBytes) {
  const auto append = [](FileSystem& files) {
    EXPECT_TRUE(WriteAll(*files.Open("/a", {.write = true}).value(), 1024, std::string(512, 'n')));
  };
  EXPECT_EQ(AfterPowerCuts(append, SectorsOfA), (Outcomes{"oo", "oo0", "oon"}));
}

TEST(PowerCut, ReordersUnsyncedEntriesOfADirectoryButNeverTearsARename) {
  const auto change = [](FileSystem& files) {
    EXPECT_TRUE(files.Rename("/a", "/b"));
    EXPECT_TRUE(files.Open("/c", {.write = true, .create = true}).value()->Sync());
  };
  EXPECT_EQ(AfterPowerCuts(change, NamesInRoot), (Outcomes{"a", "b", "ac", "bc"}));
}

TEST(PowerCut, KeepsTheEntriesOfASyncedDirectory) {
  const auto change = [](FileSystem& files) { EXPECT_TRUE(files.Rename("/a", "/b") && SyncPath(files, "/")); };
  EXPECT_EQ(AfterPowerCuts(change, NamesInRoot), Outcomes{"b"});
}

TEST(PowerCut, MayLoseBytesWhoseFirstSyncHasFailedAlthoughTheSecondSucceeded) {
  const auto retry = [](FileSystem& files) {
    const auto file = Overwrite(files);
    auto& simulated = static_cast<SimFileSystem&>(files);
    simulated.SetInterceptor([](FileCall, const std::string&) { return CallFault{.error = EIO}; });
    EXPECT_FALSE(file->Sync());
    simulated.SetInterceptor({});
    EXPECT_TRUE(file->Sync());
    EXPECT_EQ(SectorsOfA(files), "nn");
  };
  EXPECT_TRUE(AfterPowerCuts(retry, SectorsOfA).contains("oo"));
}

TEST(PowerCut, MayLoseACopyThatWasNotSynced) {
  const auto copy = [](FileSystem& files) {
    auto& simulated = static_cast<SimFileSystem&>(files);
    simulated.Load(simulated.TakeImage(), false);
  };
  EXPECT_EQ(AfterPowerCuts(copy, NamesInRoot), (Outcomes{"", "a"}));
}

TEST(SimFileSystem, TheOpenFilesOfAKilledProcessStayUnusableAfterARestart) {
  SimFileSystem files(1);
  const auto file = files.Open("/a", {.write = true, .create = true}).value();
  files.Halt();
  EXPECT_FALSE(files.Remove("/a"));
  files.Restart();
  EXPECT_FALSE(file->WriteSome(0, "x"));
  EXPECT_EQ(ReadFile(files, "/a", 10), "");
}

TEST(SimDisk, AStalledPartHoldsItsJobsWhileTheOthersGoOn) {
  World world(1);
  SimDisk disk(world, NodeId(1));
  disk.BeginProcess(world.StartLife(NodeId(1)));
  const auto log = disk.Start("raft-log");
  const auto state = disk.Start("state-flush");
  std::string ran;
  disk.SetStalled(true, DiskPart::kLog);
  log->Add([&ran] { ran += "log"; });
  state->Add([&ran] { ran += "state "; });
  world.RunFor(Duration::Seconds(10));
  EXPECT_EQ(ran, "state ");
  disk.ClearFaults();
  world.RunFor(Duration());
  EXPECT_EQ(ran, "state log");
}

TEST(SimDisk, AProcessDiesBetweenAnyTwoCallsOfAJob) {
  Outcomes outcomes;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    World world(seed);
    SimDisk disk(world, NodeId(1));
    disk.BeginProcess(world.StartLife(NodeId(1)));
    auto worker = disk.Start("raft-log");
    worker->Add([&files = disk.files()] {
      for (const char* name : {"/a", "/b", "/c"}) static_cast<void>(files.CreateDirectory(name));
    });
    world.Kill(NodeId(1));
    disk.KillProcess();
    worker.reset();
    disk.files().Restart();
    outcomes.insert(NamesInRoot(disk.files()));
  }
  EXPECT_EQ(outcomes, (Outcomes{"", "a", "ab", "abc"}));
}

}  // namespace
}  // namespace metasrv::io
