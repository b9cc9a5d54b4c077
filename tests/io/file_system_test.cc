// Tests the contract of io::FileSystem and the helpers of io/files.h, on the real and on the simulated file system.
#include <gtest/gtest.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <string>

#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "io/sim/disk/sim_file_system.h"
#include "tests/support/temp_dir.h"

namespace metasrv::io {
namespace {

using Names = std::vector<std::string>;
constexpr OpenMode kCreate = {.write = true, .create = true};

class FileSystemContract : public testing::TestWithParam<bool> {
 protected:
  FileSystemContract() { EXPECT_TRUE(CreateDirectories(files_, dir_.path()).has_value()); }

  [[nodiscard]] std::string At(const std::string& name) const { return dir_ / name; }
  void Put(const std::string& name, std::string_view bytes) { ASSERT_TRUE(ReplaceFile(files_, At(name), bytes)); }
  std::string Content(const std::string& name) { return ReadFile(files_, At(name), 100'000).value_or("error"); }
  FileKind KindAt(const std::string& name, Links links = Links::kFollow) {
    return files_.Stat(At(name), links).value().kind;
  }
  void Link(const std::string& name, const std::string& target) {
    if (GetParam()) {
      simulated_.CreateLink(At(name), target);
    } else {
      std::filesystem::create_symlink(target, At(name));
    }
  }

  test::TempDir dir_;
  SimFileSystem simulated_{1};
  FileSystem& files_ = GetParam() ? simulated_ : PosixFileSystem();
};

TEST_P(FileSystemContract, WritesAreReadBackAndGapsAreZeros) {
  const auto file = files_.Open(At("a"), kCreate).value();
  ASSERT_TRUE(WriteAll(*file, 5000, "late"));
  ASSERT_TRUE(WriteAll(*file, 4094, "across"));
  ASSERT_TRUE(file->Sync());
  ASSERT_TRUE(file->DropCache());
  EXPECT_EQ(file->Size(), 5004U);
  EXPECT_EQ(Content("a"), std::string(4094, '\0') + "across" + std::string(900, '\0') + "late");
}

TEST_P(FileSystemContract, AReadAtTheEndReturnsNothingAndReadExactlyFails) {
  Put("a", "abc");
  const auto file = files_.Open(At("a"), {}).value();
  std::array<char, 8> to{};
  EXPECT_EQ(file->ReadSome(1, to), 2U);
  EXPECT_EQ(file->ReadSome(3, to), 0U);
  EXPECT_EQ(ReadExactly(*file, "a", 1, 3).error().detail, "read a: the file ends before byte 4");
}

TEST_P(FileSystemContract, OpeningKeepsTheContentUnlessItTruncates) {
  Put("a", "abc");
  ASSERT_TRUE(files_.Open(At("a"), kCreate));
  EXPECT_EQ(Content("a"), "abc");
  ASSERT_TRUE(files_.Open(At("a"), {.write = true, .truncate = true}));
  EXPECT_EQ(Content("a"), "");
}

TEST_P(FileSystemContract, AnExclusiveCreationFailsAtAFileAndAtADanglingLink) {
  constexpr OpenMode kExclusive = {.write = true, .create = true, .exclusive = true};
  EXPECT_TRUE(files_.Open(At("a"), kExclusive));
  EXPECT_EQ(files_.Open(At("a"), kExclusive).error().code, EEXIST);
  Link("link", "absent");
  EXPECT_EQ(files_.Open(At("link"), kExclusive).error().code, EEXIST);
}

TEST_P(FileSystemContract, ASequentialFileIsEitherWrittenOrRead) {
  const auto writer = files_.Open(At("a"), {.write = true, .create = true, .sequential = true}).value();
  ASSERT_TRUE(WriteAll(*writer, 0, "ab"));
  ASSERT_TRUE(WriteAll(*writer, 2, "cd"));
  std::array<char, 8> to{};
  EXPECT_EQ(writer->ReadSome(4, to).error().code, EBADF);
  const auto reader = files_.Open(At("a"), {.sequential = true}).value();
  EXPECT_EQ(ReadExactly(*reader, "a", 0, 3), "abc");
  EXPECT_EQ(ReadExactly(*reader, "a", 3, 1), "d");
}

TEST_P(FileSystemContract, IsAtReportsWhetherAPathStillNamesTheOpenFile) {
  const auto file = files_.Open(At("a"), kCreate).value();
  EXPECT_TRUE(file->IsAt(At("a")).value());
  ASSERT_TRUE(files_.Rename(At("a"), At("b")));
  EXPECT_FALSE(file->IsAt(At("a")).value());
  Put("a", "another");
  EXPECT_FALSE(file->IsAt(At("a")).value());
  EXPECT_TRUE(file->IsAt(At("b")).value());
}

TEST_P(FileSystemContract, PermissionsOfAnAbsentPathAreAnError) {
  Put("model", "");
  const auto file = files_.Open(At("a"), kCreate).value();
  EXPECT_TRUE(file->CopyAccessFrom(At("model")));
  EXPECT_EQ(file->CopyAccessFrom(At("absent")).error().kind, ErrorKind::kNotFound);
  EXPECT_TRUE(files_.MayCreateIn(dir_.path()).value());
  EXPECT_EQ(files_.MayCreateIn(At("absent")).error().kind, ErrorKind::kNotFound);
}

TEST_P(FileSystemContract, AFileThatIsOpenToBeReadTakesNoWrite) {
  Put("a", "abc");
  EXPECT_EQ(files_.Open(At("a"), {}).value()->WriteSome(0, "x").error().code, EBADF);
}

TEST_P(FileSystemContract, AbsentAndUnreadableAreDifferentAnswers) {
  Put("file", "x");
  EXPECT_EQ(KindAt("missing"), FileKind::kAbsent);
  EXPECT_EQ(KindAt("missing/below"), FileKind::kAbsent);
  EXPECT_EQ(files_.Stat(At("file/below"), Links::kFollow).error().code, ENOTDIR);
  EXPECT_EQ(ListIfPresent(files_, At("missing")), Names());
  EXPECT_EQ(ListIfPresent(files_, At("file")).error().kind, ErrorKind::kIo);
  const Error error = files_.Open(At("missing"), {}).error();
  EXPECT_EQ(error.kind, ErrorKind::kNotFound);
  EXPECT_EQ(error.detail, "open " + At("missing") + ": No such file or directory");
  EXPECT_EQ(files_.FreeBytes(At("missing")).error().kind, ErrorKind::kNotFound);
  EXPECT_GT(files_.FreeBytes(At("file")).value(), 0U);
}

TEST_P(FileSystemContract, ARenameReplacesAFileAndOpenFilesKeepTheirContent) {
  Put("a", "new");
  Put("b", "old");
  const auto old = files_.Open(At("b"), {}).value();
  ASSERT_TRUE(files_.Rename(At("a"), At("b")));
  EXPECT_EQ(ListIfPresent(files_, dir_.path()), Names{"b"});
  EXPECT_EQ(Content("b"), "new");
  EXPECT_EQ(ReadExactly(*old, "b", 0, 3), "old");
}

TEST_P(FileSystemContract, ADirectoryWithEntriesIsNeitherRemovedNorReplaced) {
  ASSERT_TRUE(CreateDirectories(files_, At("full/inner")));
  ASSERT_TRUE(files_.CreateDirectory(At("empty")));
  EXPECT_EQ(files_.CreateDirectory(At("empty")).error().code, EEXIST);
  EXPECT_EQ(files_.Remove(At("full")).error().code, ENOTEMPTY);
  EXPECT_FALSE(files_.Rename(At("empty"), At("full")));
  ASSERT_TRUE(files_.Rename(At("full"), At("empty")));
  EXPECT_EQ(KindAt("empty/inner"), FileKind::kDirectory);
  EXPECT_EQ(files_.Open(At("empty"), kCreate).error().code, EISDIR);
}

TEST_P(FileSystemContract, AllocatingExtendsAFileWithZeros) {
  Put("a", "abc");
  const auto allocated = files_.Open(At("a"), kCreate).value()->Allocate(10);
  EXPECT_EQ(Content("a"), allocated ? std::string("abc\0\0\0\0\0\0\0", 10) : "abc");
  EXPECT_TRUE(allocated || allocated.error().code == EOPNOTSUPP);
}

TEST_P(FileSystemContract, LinksAreFollowedUnlessTheCallerSaysOtherwise) {
  ASSERT_TRUE(CreateDirectories(files_, At("far/target")));
  Link("link", "far/target");
  Put("link/a", "x");
  EXPECT_EQ(Content("far/target/a"), "x");
  EXPECT_EQ(KindAt("link", Links::kDoNotFollow), FileKind::kLink);
  EXPECT_EQ(files_.ReadLink(At("link")), "far/target");
  EXPECT_EQ(ListIfPresent(files_, At("link/..")), Names{"target"});
  Link("loop", "loop");
  EXPECT_EQ(files_.Stat(At("loop"), Links::kFollow).error().code, ELOOP);
}

TEST_P(FileSystemContract, RemovingATreeSparesTheTargetsOfItsLinks) {
  ASSERT_TRUE(CreateDirectories(files_, At("tree/inner")));
  ASSERT_TRUE(CreateDirectories(files_, At("outside")));
  Put("outside/a", "x");
  Link("tree/inner/link", At("outside"));
  ASSERT_TRUE(RemoveTree(files_, At("tree")));
  EXPECT_EQ(KindAt("tree"), FileKind::kAbsent);
  EXPECT_EQ(Content("outside/a"), "x");
}

TEST_P(FileSystemContract, CreateDirectoriesFailsAtADanglingLink) {
  Link("link", "unmounted");
  const auto created = CreateDirectories(files_, At("link/below"));
  ASSERT_FALSE(created);
  EXPECT_TRUE(created.error().detail.contains("it is a link to unmounted, which does not exist"));
}

TEST_P(FileSystemContract, TheRootIsAMountPointAndANewDirectoryIsNot) {
  // In a chroot, / is a plain directory, but /proc is still a mount point.
  EXPECT_TRUE(files_.Stat("/", Links::kFollow).value().is_mount_point ||
              files_.Stat("/proc", Links::kFollow).value().is_mount_point);
  EXPECT_FALSE(files_.Stat(dir_.path(), Links::kFollow).value().is_mount_point);
}

TEST_P(FileSystemContract, TheLockOfAnOpenFileHoldsUntilItIsClosed) {
  auto first = files_.Open(dir_.path(), {}).value();
  const auto second = files_.Open(dir_.path(), {}).value();
  EXPECT_EQ(first->TryLock(LockKind::kOpenFile), true);
  EXPECT_EQ(second->TryLock(LockKind::kOpenFile), false);
  first.reset();
  EXPECT_EQ(second->TryLock(LockKind::kOpenFile), true);
}

TEST_P(FileSystemContract, TheLockOfAProcessDoesNotExcludeThatProcess) {
  const auto first = files_.Open(At("a"), kCreate).value();
  const auto second = files_.Open(At("a"), kCreate).value();
  EXPECT_EQ(first->TryLock(LockKind::kProcess), true);
  EXPECT_EQ(second->IsLockedByOtherProcess(), false);
  EXPECT_EQ(second->TryLock(LockKind::kProcess), true);
}

INSTANTIATE_TEST_SUITE_P(Both, FileSystemContract, testing::Bool(),
                         [](const auto& simulated) { return simulated.param ? "Simulated" : "Posix"; });

TEST(ParentOf, IgnoresRepeatedAndTrailingSlashes) {
  EXPECT_EQ(ParentOf("/a//b/"), "/a");
  EXPECT_EQ(ParentOf("/a"), "/");
  EXPECT_EQ(ParentOf("/"), "/");
  EXPECT_EQ(ParentOf("a"), ".");
}

}  // namespace
}  // namespace metasrv::io
