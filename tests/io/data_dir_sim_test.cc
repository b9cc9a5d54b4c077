// Tests a data directory on the simulated file system, with symbolic links, mount points and power cuts.
#include <gtest/gtest.h>

#include "io/files.h"
#include "io/sim/disk/sim_file_system.h"
#include "stores/directory/data_dir.h"
#include "stores/directory/pinned_files.h"

namespace metasrv::io {
namespace {

class LinkedDataDir : public testing::Test {
 protected:
  LinkedDataDir() { EXPECT_TRUE(CreateDirectories(files_, "/raft") && CreateDirectories(files_, "/volume/data")); }
  Result<std::unique_ptr<stores::DataDir>> Open() {
    return stores::DataDir::Open(files_, "/raft", stores::DataDir::Missing::kCreate);
  }
  void ExpectImportRefused(const std::string& cause) {
    const auto directory = Open().value();
    ASSERT_TRUE(ReplaceFile(files_, directory->paths().log + "/marker", "old"));
    const auto import = directory->BeginImport();
    ASSERT_FALSE(import);
    EXPECT_TRUE(import.error().detail.contains(cause)) << import.error().detail;
    EXPECT_EQ(ReadFile(files_, directory->paths().log + "/marker", 10), "old");
  }

  SimFileSystem files_{1};
};

TEST_F(LinkedDataDir, AnImportKeepsALinkedFolderOnItsVolume) {
  files_.CreateLink("/raft/df_meta", "../volume/data/");
  const auto directory = Open().value();
  const auto import = directory->BeginImport().value();
  ASSERT_TRUE(ReplaceFile(files_, import->paths().log + "/marker", "new"));
  ASSERT_TRUE(import->Commit());
  EXPECT_EQ(files_.Stat("/raft/df_meta", Links::kDoNotFollow)->kind, FileKind::kLink);
  EXPECT_EQ(ReadFile(files_, "/volume/data/V004/log/marker", 10), "new");
  EXPECT_EQ(ListIfPresent(files_, "/volume"), std::vector<std::string>{"data"});
}

TEST_F(LinkedDataDir, AnImportRefusesToDropALinkToAStore) {
  ASSERT_TRUE(CreateDirectories(files_, "/raft/df_meta/V004"));
  files_.CreateLink("/raft/df_meta/V004/log", "/volume/data");
  ExpectImportRefused("'/raft/df_meta/V004/log' is a symbolic link");
}

TEST_F(LinkedDataDir, ANewVolumeForAStoreIsUsedButNotEmptiedByAnImport) {
  ASSERT_TRUE(CreateDirectories(files_, "/raft/df_meta/V004/state/lost+found"));
  files_.Mount("/raft/df_meta/V004/state");
  ExpectImportRefused("'/raft/df_meta/V004/state' is a mount point");
}

TEST_F(LinkedDataDir, ALinkToAMissingVolumeIsNotTakenForAnEmptyStore) {
  ASSERT_TRUE(Open());
  ASSERT_TRUE(files_.Remove("/raft/df_meta/V004/log"));
  files_.CreateLink("/raft/df_meta/V004/log", "/unmounted/log");
  const auto opened = Open();
  ASSERT_FALSE(opened);
  EXPECT_TRUE(opened.error().detail.contains("link to /unmounted/log, which does not exist")) << opened.error().detail;
}

TEST(DataDirRecovery, SwapsInASealedDirectoryOnceWhereverThePowerFails) {
  for (std::uint64_t calls = 0; calls < 150; ++calls) {
    SimFileSystem files(calls);
    const auto open = [&files] { return stores::DataDir::Open(files, "/raft", stores::DataDir::Missing::kCreate); };
    {
      const auto directory = open().value();
      const auto import = directory->BeginImport().value();
      ASSERT_TRUE(ReplaceFile(files, import->paths().log + "/marker", "new") && import->Seal());
    }
    files.SetInterceptor(
        [left = calls](FileCall, const std::string&) mutable { return CallFault{.halts = left-- == 0}; });
    static_cast<void>(open());
    files.CutPower();
    files.Restart();
    files.SetInterceptor([](FileCall, const std::string&) { return CallFault(); });
    ASSERT_TRUE(open()) << calls;
    EXPECT_EQ(ReadFile(files, "/raft/df_meta/V004/log/marker", 10), "new") << calls;
    EXPECT_EQ(ListIfPresent(files, "/raft"), std::vector<std::string>{"df_meta"}) << calls;
    EXPECT_EQ(ListIfPresent(files, "/raft/df_meta"), (std::vector<std::string>{"V004", "VERSION"})) << calls;
  }
}

TEST(PinnedFiles, ChangeNothingInADirectoryThatHasReplacedAPinnedOne) {
  SimFileSystem files(1);
  stores::PinnedFiles pinned(files);
  ASSERT_TRUE(CreateDirectories(files, "/raft/log") && CreateDirectories(files, "/volume/log"));
  ASSERT_TRUE(pinned.Pin("/raft") && ReplaceFile(pinned, "/raft/log/a", "own"));
  ASSERT_TRUE(ReplaceFile(files, "/volume/log/a", "other"));
  ASSERT_TRUE(files.Rename("/raft", "/hidden") && files.Rename("/volume", "/raft"));
  EXPECT_FALSE(pinned.Open("/raft/log/a", {.write = true}));
  EXPECT_FALSE(pinned.Rename("/raft/log/a", "/raft/log/b"));
  EXPECT_FALSE(pinned.CreateDirectory("/raft/state"));
  EXPECT_FALSE(pinned.Pin("/raft/log"));
  EXPECT_TRUE(pinned.Remove("/raft/log/a").error().detail.contains("'/raft' is no longer the directory"));
  EXPECT_EQ(ReadFile(files, "/raft/log/a", 10), "other");
}

// The first process dies between the second rename of an import and its fsync. The second process dies after the first
// rename of its recovery.
TEST(DataDirRecovery, SyncsTheRenameThatItFindsBeforeItRetiresTheOldData) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    SimFileSystem files(seed);
    const auto die_after_renames = [&files](int count) {
      files.Restart();
      files.SetInterceptor([count](FileCall call, const std::string& path) mutable {
        const bool halts = count == 0;
        count -= call == FileCall::kRename && !path.ends_with(".tmp") ? 1 : 0;
        return CallFault{.halts = halts};
      });
    };
    die_after_renames(2);
    EXPECT_FALSE(stores::DataDir::Open(files, "/raft", stores::DataDir::Missing::kCreate)
                     .value()
                     ->BeginImport()
                     .value()
                     ->Commit());
    die_after_renames(1);
    EXPECT_FALSE(stores::DataDir::Open(files, "/raft", stores::DataDir::Missing::kFail));
    files.CutPower();
    die_after_renames(100);
    EXPECT_TRUE(stores::DataDir::Open(files, "/raft", stores::DataDir::Missing::kFail)) << "seed " << seed;
  }
}

}  // namespace
}  // namespace metasrv::io
