// Tests the behaviour that the directory store has beyond the contract of io::ObjectStore.
#include "io/directory_store.h"

#include <cerrno>
#include <filesystem>

#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "io/sim/disk/sim_file_system.h"
#include "tests/io/object_store_contract.h"
#include "tests/support/share.h"
#include "tests/support/temp_dir.h"

namespace metasrv::io {
namespace {

std::unique_ptr<ObjectStore> WriterOn(SimFileSystem& files, std::uint64_t seed = 1) {
  return OpenDirectoryStore(files, "/mnt/archive", ObjectAccess::kWrite, seed);
}

// Runs a Put, and kills the process at file system call number `last_call`. Returns whether the Put failed.
bool DieInPut(SimFileSystem& files, int last_call) {
  files.SetInterceptor([&](FileCall, const std::string&) { return CallFault{.halts = last_call-- == 0}; });
  const bool has_died = !WriterOn(files)->Put("a/b/c", "content");
  files.SetInterceptor({});
  return has_died;
}

TEST(DirectoryStore, APowerCutInAPutLeavesAllOrNothingAndAbortUploadsRemovesTheRest) {
  for (int call = 0, has_died = 1; has_died != 0; ++call) {
    for (std::uint64_t seed = 0; seed < 8; ++seed) {
      SimFileSystem files(seed);
      has_died = DieInPut(files, call) ? 1 : 0;
      files.CutPower();
      files.Restart();
      const auto store = WriterOn(files, 2);
      if (has_died == 0 || !NamesIn(*store).empty()) {
        ASSERT_EQ(ContentOf(*store, "a/b/c"), "content") << call;
      }
      ASSERT_TRUE(Succeeds(store->AbortUploads("")));
      ASSERT_EQ(ListIfPresent(files, "/mnt/archive/a/b").value().size(), NamesIn(*store).size()) << call;
    }
  }
}

TEST(DirectoryStore, WorksOnAShareThatLacksAnyOptionalStep) {
  for (const auto& lacks : test::EachLackAndAll({test::Lack::Step::kRemove})) {
    SCOPED_TRACE(testing::PrintToString(lacks));
    SimFileSystem files(1);
    test::Share share(files, lacks);
    const auto store = OpenDirectoryStore(share, "/share/archive", ObjectAccess::kWrite, 1);
    for (const std::string& content : {std::string(2'500'000, 'x'), std::string("short"), std::string()}) {
      ASSERT_TRUE(Succeeds(store->Put("a/b", content)));
      EXPECT_TRUE(store->Get("a/b", 0, 3'000'000) == content);
      EXPECT_EQ(files.List("/share/archive/a"), ObjectNames{"b"});
    }
    ASSERT_TRUE(Succeeds(store->Delete("a/b")));
    EXPECT_EQ(files.List("/share/archive"), ObjectNames());
  }
}

std::unique_ptr<ObjectStore> WriterOnShare(test::Share& share, std::uint64_t seed) {
  return OpenDirectoryStore(share, "/share", ObjectAccess::kWrite, seed);
}

constexpr test::Lack kNoRename = {test::Lack::Step::kRename, ENOSYS, "rename"};

TEST(DirectoryStore, WithoutRenameAPowerCutInAPutListsAllOrNothingAndTheNextPutSucceeds) {
  for (int call = 0, has_died = 1; has_died != 0; ++call) {
    for (std::uint64_t seed = 0; seed < 8; ++seed) {
      SimFileSystem files(seed);
      test::Share share(files, {kNoRename});
      int calls_left = call;
      files.SetInterceptor([&](FileCall, const std::string&) { return CallFault{.halts = calls_left-- == 0}; });
      has_died = WriterOnShare(share, 1)->Put("a/b", "content") ? 0 : 1;
      files.SetInterceptor({});
      files.CutPower();
      files.Restart();
      const auto store = WriterOnShare(share, 2);
      for (int round = 0; round < 2; ++round) {
        if (has_died == 0 || !NamesIn(*store).empty()) {
          ASSERT_EQ(NamesIn(*store), ObjectNames{"a/b"}) << call;
          ASSERT_EQ(ContentOf(*store, "a/b"), "content") << call;
        }
        ASSERT_TRUE(Succeeds(store->AbortUploads("")));
      }
      ASSERT_TRUE(Succeeds(store->Put("a/b", "content")));
      ASSERT_EQ(files.List("/share/a"), ObjectNames{"b"}) << call;
    }
  }
}

TEST(DirectoryStore, WithoutRenameAPutThatAnotherProcessAbortsIsStoredWholeOrFails) {
  for (int moment = 0, calls = 1; moment < calls; ++moment) {
    SimFileSystem files(1);
    test::Share share(files, {kNoRename});
    const auto other = WriterOnShare(share, 2);
    calls = 0;
    files.SetInterceptor([&](FileCall, const std::string&) {
      if (calls++ == moment) {
        EXPECT_TRUE(Succeeds(other->AbortUploads("")));
      }
      return CallFault();
    });
    const bool is_stored = WriterOnShare(share, 1)->Put("a/b", "content").has_value();
    files.SetInterceptor({});
    if (is_stored || !NamesIn(*other).empty()) {
      ASSERT_EQ(NamesIn(*other), ObjectNames{"a/b"}) << moment;
      ASSERT_EQ(ContentOf(*other, "a/b"), "content") << moment;
    }
  }
}

TEST(DirectoryStore, APutIsDurableInFoldersThatAKilledProcessHasCreated) {
  for (int call = 0, has_died = 1; has_died != 0; ++call) {
    for (std::uint64_t seed = 0; seed < 8; ++seed) {
      SimFileSystem files(seed);
      has_died = DieInPut(files, call) ? 1 : 0;
      files.Restart();
      ASSERT_TRUE(Succeeds(WriterOn(files, 2)->Put("a/b/d", "second")));
      files.CutPower();
      files.Restart();
      ASSERT_EQ(ContentOf(*WriterOn(files, 3), "a/b/d"), "second") << call;
    }
  }
}

TEST(DirectoryStore, APutSucceedsWheneverAnotherProcessDeletesTheLastObjectOfItsFolder) {
  for (int moment = 0, calls = 1; moment < calls; ++moment) {
    SimFileSystem files(1);
    const auto other = WriterOn(files, 2);
    ASSERT_TRUE(Succeeds(other->Put("a/b/old", "x")));
    calls = 0;
    files.SetInterceptor([&](FileCall, const std::string&) {
      if (calls++ == moment) {
        EXPECT_TRUE(Succeeds(other->Delete("a/b/old")));
      }
      return CallFault();
    });
    ASSERT_TRUE(Succeeds(WriterOn(files)->Put("a/b/new", "x"))) << moment;
    files.SetInterceptor({});
    ASSERT_EQ(ContentOf(*other, "a/b/new"), "x");
  }
}

TEST(DirectoryStore, ADeletionIsDurableAndRemovesEmptyFoldersButNoLink) {
  SimFileSystem files(1);
  ASSERT_TRUE(Succeeds(WriterOn(files)->Put("a/b/c", "x")));
  ASSERT_TRUE(CreateDirectories(files, "/elsewhere"));
  files.CreateLink("/mnt/archive/link", "/elsewhere");
  ASSERT_TRUE(Succeeds(WriterOn(files)->Put("link/d", "x")));
  ASSERT_TRUE(Succeeds(WriterOn(files)->Delete("a/b/c")));
  ASSERT_TRUE(Succeeds(WriterOn(files)->Delete("link/d")));
  files.CutPower();
  files.Restart();
  EXPECT_EQ(files.List("/mnt/archive"), ObjectNames{"link"});
}

TEST(DirectoryStore, AFullDiskIsReportedAndKeepsNoTemporaryFile) {
  SimFileSystem files(1);
  files.SetInterceptor(
      [](FileCall call, const std::string&) { return CallFault{.error = call == FileCall::kWrite ? ENOSPC : 0}; });
  EXPECT_TRUE(FailsWith(WriterOn(files)->Put("a/b", "x"), ErrorKind::kNoSpace, "/mnt/archive/a/"));
  EXPECT_EQ(files.List("/mnt/archive"), ObjectNames());
}

TEST(DirectoryStore, AReaderNamesAMissingRootAndCreatesNothing) {
  SimFileSystem files(1);
  const auto reader = OpenDirectoryStore(files, "/mnt/typo", ObjectAccess::kRead, 1);
  EXPECT_TRUE(FailsWith(reader->List("", "", 1), ErrorKind::kIo, "/mnt/typo does not exist"));
  EXPECT_TRUE(FailsWith(reader->Get("a", 0, 1), ErrorKind::kIo, "/mnt/typo does not exist"));
  EXPECT_TRUE(FailsWith(reader->Put("a", "x"), ErrorKind::kIo, "reading only"));
  EXPECT_EQ(files.List("/"), ObjectNames());
}

TEST(DirectoryStore, AMissingRootIsEmptyOnlyIfAWriterCanCreateIt) {
  const test::TempDir dir;
  const auto list = [&](const char* root) {
    return OpenDirectoryStore(PosixFileSystem(), dir / root, ObjectAccess::kWrite, 1)->List("", "", 1);
  };
  EXPECT_TRUE(list("new/meta").value().empty());
  std::filesystem::create_symlink(dir / "unmounted", dir / "link");
  EXPECT_TRUE(FailsWith(list("link/meta"), ErrorKind::kIo, "its volume is mounted"));
}

TEST(DirectoryStore, OnlyTheOwnerCanReadAnObject) {
  const test::TempDir dir;
  ASSERT_TRUE(Succeeds(OpenDirectoryStore(PosixFileSystem(), dir.path(), ObjectAccess::kWrite, 1)->Put("a", "x")));
  EXPECT_EQ(static_cast<int>(std::filesystem::status(dir / "a").permissions()), 0600);
}

TEST(DirectoryStore, AListingReadsOnlyTheFoldersThatItNeeds) {
  SimFileSystem files(1);
  const auto store = WriterOn(files);
  for (const char* name : {"a/1/x", "b/1/x", "b/2/x", "b/3/x", "c/1/x"}) ASSERT_TRUE(Succeeds(store->Put(name, "x")));
  ObjectNames read;
  files.SetInterceptor([&](FileCall call, const std::string& path) {
    if (call == FileCall::kList) read.push_back(path);
    return CallFault();
  });
  EXPECT_EQ(NamesIn(*store, "b/", "b/10", 1), ObjectNames{"b/2/x"});
  EXPECT_EQ(read, (ObjectNames{"/mnt/archive/", "/mnt/archive/b/", "/mnt/archive/b/2/"}));
}

TEST(DirectoryStore, PagingReadsALargeFolderAFewTimesAndEndsWithTheNewestObject) {
  SimFileSystem files(1);
  ASSERT_TRUE(CreateDirectories(files, "/mnt/archive"));
  ObjectNames expected;
  for (int i = 10'000; i < 15'000; ++i) {
    expected.push_back(std::to_string(i));
    ASSERT_TRUE(files.Open("/mnt/archive/" + expected.back(), {.write = true, .create = true}));
  }
  int reads = 0;
  files.SetInterceptor([&](FileCall call, const std::string&) {
    reads += call == FileCall::kList ? 1 : 0;
    return CallFault();
  });
  const auto store = WriterOn(files);
  ObjectNames listed;
  for (ObjectNames page = NamesIn(*store, "", "", 10); !page.empty(); page = NamesIn(*store, "", page.back(), 10)) {
    listed.insert(listed.end(), page.begin(), page.end());
    if (listed.size() == 4990) {
      ASSERT_TRUE(Succeeds(WriterOn(files, 2)->Put(expected.emplace_back("newest"), "x")));
    }
  }
  EXPECT_EQ(listed, expected);
  EXPECT_LT(reads, 10);
}

TEST(DirectoryStore, ReportsTheFreeSpaceOfItsVolumeOnceItExists) {
  SimFileSystem files(1);
  const auto store = WriterOn(files);
  EXPECT_EQ(store->FreeBytes(), std::nullopt);
  ASSERT_TRUE(Succeeds(store->Put("a", "content")));
  files.SetFreeBytes(12'345);
  EXPECT_EQ(store->FreeBytes(), 12'345U);
}

}  // namespace
}  // namespace metasrv::io
