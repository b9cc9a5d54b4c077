#include "stores/directory/data_dir.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "stores/directory/reserve.h"
#include "stores/disk_space.h"
#include "tests/support/faulty_files.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {
namespace fs = std::filesystem;
using stores::DataDir;

void WriteFile(const std::string& path, const std::string& text) {
  fs::create_directories(fs::path(path).parent_path());
  std::ofstream(path) << text;
}

std::string ReadFile(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

// A process that locks a file as RocksDB does, until the object goes: what a node on another machine, whose lock on the
// directory is not seen here, leaves to be seen.
class Elsewhere {
 public:
  explicit Elsewhere(const std::string& file) {
    int ready[2];
    if (pipe(ready) != 0) return;
    process_ = fork();
    if (process_ == 0) {
      struct flock lock {};
      lock.l_type = F_WRLCK;
      lock.l_whence = SEEK_SET;
      const bool locked = fcntl(open(file.c_str(), O_RDWR), F_SETLK, &lock) == 0;
      static_cast<void>(!write(ready[1], locked ? "y" : "n", 1));
      while (true) pause();
    }
    char answer = 0;
    locked_ = read(ready[0], &answer, 1) == 1 && answer == 'y';
    for (const int end : ready) close(end);
  }
  ~Elsewhere() {
    kill(process_, SIGKILL);
    waitpid(process_, nullptr, 0);
  }
  Elsewhere(const Elsewhere&) = delete;
  Elsewhere& operator=(const Elsewhere&) = delete;
  [[nodiscard]] bool locked() const { return locked_; }

 private:
  pid_t process_ = 0;
  bool locked_ = false;
};

// Tells what is removed from a directory.
class Removals {
 public:
  explicit Removals(const std::string& directory) : events_(inotify_init1(IN_NONBLOCK)) {
    EXPECT_GE(inotify_add_watch(events_, directory.c_str(), IN_DELETE), 0);
  }
  ~Removals() { close(events_); }
  Removals(const Removals&) = delete;
  Removals& operator=(const Removals&) = delete;

  // The names that it had, in their order.
  [[nodiscard]] std::vector<std::string> names() const {
    std::vector<std::string> names;
    alignas(inotify_event) std::array<char, 4096> bytes;
    const ssize_t size = read(events_, bytes.data(), bytes.size());
    for (ssize_t at = 0; at < size;) {
      const auto& event = *reinterpret_cast<const inotify_event*>(bytes.data() + at);
      names.emplace_back(event.name);
      at += static_cast<ssize_t>(sizeof(event) + event.len);
    }
    return names;
  }

 private:
  const int events_;
};

class DataDirTest : public testing::Test {
 protected:
  std::expected<std::unique_ptr<DataDir>, io::Error> Open(DataDir::Missing missing = DataDir::Missing::kCreate) {
    return DataDir::Open(files_, raft_dir_, missing);
  }
  void ExpectRefused(const std::string& reason, const std::string& remedy = "export it") {
    const auto opened = Open();
    ASSERT_FALSE(opened.has_value());
    EXPECT_EQ(opened.error().kind, io::ErrorKind::kIncompatible);
    EXPECT_NE(opened.error().detail.find(reason), std::string::npos) << opened.error().detail;
    EXPECT_NE(opened.error().detail.find(remedy), std::string::npos) << opened.error().detail;
  }
  // The text that a test put into the log directory of the data that is in force.
  [[nodiscard]] std::string Marker() const { return ReadFile(raft_dir_ + "/df_meta/V004/log/marker"); }

  FaultyFiles files_{io::PosixFileSystem()};
  TempDir dir_;
  std::string raft_dir_ = dir_ / "raft";
};

TEST_F(DataDirTest, ANewDirectoryHasTheDocumentedLayout) {
  const auto opened = Open();
  ASSERT_TRUE(opened.has_value()) << opened.error().detail;
  EXPECT_EQ(ReadFile(raft_dir_ + "/df_meta/VERSION"), R"({"version":"V004"})");
  EXPECT_EQ((*opened)->paths().log, raft_dir_ + "/df_meta/V004/log");
  EXPECT_EQ((*opened)->paths().state, raft_dir_ + "/df_meta/V004/state");
  EXPECT_EQ((*opened)->paths().snapshot, raft_dir_ + "/df_meta/V004/snapshot");
  EXPECT_TRUE(fs::is_directory((*opened)->paths().log));
  EXPECT_TRUE(fs::is_directory((*opened)->paths().state));
  EXPECT_TRUE(fs::is_directory((*opened)->paths().snapshot));
}

TEST_F(DataDirTest, ASecondUserIsRefusedUntilTheFirstOneIsGone) {
  auto first = Open();
  ASSERT_TRUE(first.has_value());
  const auto second = Open();
  ASSERT_FALSE(second.has_value());
  EXPECT_EQ(second.error().kind, io::ErrorKind::kLocked);
  EXPECT_EQ(second.error().detail, "Directory '" + raft_dir_ + "' is already locked by another process");
  first->reset();
  EXPECT_TRUE(Open().has_value());
}

TEST_F(DataDirTest, ALogThatIsOpenOnAnotherMachineIsLeftAlone) {
  ASSERT_TRUE(Open().has_value());
  for (const std::string where : {"df_meta", "df_meta.importing", "df_meta.replaced"}) {
    SCOPED_TRACE(where);
    const std::string file = raft_dir_ + "/" + where + "/V004/log/LOCK";
    WriteFile(file, "");
    {
      const Elsewhere other(file);
      ASSERT_TRUE(other.locked());
      const auto opened = Open();
      ASSERT_FALSE(opened.has_value());
      EXPECT_EQ(opened.error().kind, io::ErrorKind::kLocked);
      EXPECT_NE(opened.error().detail.find("already locked by another process, on another machine"), std::string::npos);
      EXPECT_TRUE(fs::exists(file)) << "nothing may be tidied up";
    }
    ASSERT_TRUE(Open().has_value());
  }
}

TEST_F(DataDirTest, OtherMachinesAreKeptOutAlsoAfterAnImport) {
  WriteFile(raft_dir_ + "/df_meta/V004/log/LOCK", "");
  WriteFile(raft_dir_ + "/df_meta/VERSION", R"({"version":"V004"})");
  const auto data = Open();
  ASSERT_TRUE(data.has_value()) << data.error().detail;
  EXPECT_FALSE(Elsewhere((*data)->paths().log + "/LOCK").locked());
  const auto import = (*data)->BeginImport();
  WriteFile((*import)->paths().log + "/LOCK", "");
  ASSERT_TRUE((*import)->Commit().has_value());
  EXPECT_FALSE(Elsewhere((*data)->paths().log + "/LOCK").locked());
}

TEST_F(DataDirTest, MissingDataIsReportedToThoseWhoNeedIt) {
  EXPECT_EQ(Open(DataDir::Missing::kFail).error().kind, io::ErrorKind::kNotFound);
  EXPECT_FALSE(fs::exists(raft_dir_)) << "asking must not create anything";
  fs::create_directories(raft_dir_);
  EXPECT_EQ(Open(DataDir::Missing::kFail).error().kind, io::ErrorKind::kNotFound);
  EXPECT_FALSE(fs::exists(raft_dir_ + "/df_meta"));
  EXPECT_TRUE(Open().has_value());
  EXPECT_TRUE(Open(DataDir::Missing::kFail).has_value());
}

TEST_F(DataDirTest, OldDataOfDatabendMetaIsRefusedWithAdvice) {
  WriteFile(raft_dir_ + "/df_meta/VERSION", R"({"version":"V003"})");
  const std::string remedy = "start a databend-meta from 1.2.655";
  ExpectRefused("V003", remedy);
  WriteFile(raft_dir_ + "/df_meta/VERSION", R"({"version":"V003","upgrading":"V004"})");
  ExpectRefused("upgrading", remedy);
  fs::remove_all(raft_dir_);
  fs::create_directories(raft_dir_ + "/df_meta/V003");
  ExpectRefused("V003", remedy);
}

TEST_F(DataDirTest, TheDataOfDatabendMetaIsConvertedAndPutAside) {
  const std::string chunk = "/V004/log/r-00_000_000_000_000_000_000.wal";
  for (const std::string attempt : {"first", "second", "third"}) {
    fs::remove_all(raft_dir_ + "/df_meta");
    WriteFile(raft_dir_ + "/df_meta/VERSION", R"({"version":"V004"})");
    WriteFile(raft_dir_ + "/df_meta" + chunk, attempt);
    const auto data = Open();
    ASSERT_TRUE(data.has_value()) << data.error().detail;
    EXPECT_TRUE((*data)->is_upstream());
    EXPECT_FALSE(fs::exists((*data)->paths().state)) << "nothing may be written beside it";
    ASSERT_TRUE((*(*data)->BeginImport())->Commit().has_value());
    EXPECT_EQ(ReadFile(raft_dir_ + "/df_meta.databend-meta" + chunk), attempt);
  }
  EXPECT_EQ(ReadFile(raft_dir_ + "/df_meta.databend-meta.earlier.1" + chunk), "first");
  EXPECT_EQ(ReadFile(raft_dir_ + "/df_meta.databend-meta.earlier.2" + chunk), "second");
  const auto converted = Open();
  ASSERT_TRUE(converted.has_value());
  EXPECT_FALSE((*converted)->is_upstream());
}

TEST_F(DataDirTest, TheDataOfDatabendMetaSurvivesACrashInTheSwap) {
  const std::string chunk = "/V004/log/r-00_000_000_000_000_000_000.wal";
  WriteFile(raft_dir_ + "/df_meta.replaced" + chunk, "x");
  WriteFile(raft_dir_ + "/df_meta/VERSION", R"({"version":"V004"})");
  fs::create_directories(raft_dir_ + "/df_meta/V004/state");
  ASSERT_TRUE(Open().has_value());
  EXPECT_EQ(ReadFile(raft_dir_ + "/df_meta.databend-meta" + chunk), "x");
}

TEST_F(DataDirTest, ADatabendMetaThatRunsIsLeftAlone) {
  WriteFile(raft_dir_ + "/df_meta/V004/snapshot/1-0-83-1700000000000.snap", "x");
  WriteFile(raft_dir_ + "/df_meta/V004/log/LOCK", "");
  const int lock = open((raft_dir_ + "/df_meta/V004/log/LOCK").c_str(), O_RDONLY);
  ASSERT_EQ(flock(lock, LOCK_EX | LOCK_NB), 0);
  EXPECT_EQ(Open().error().kind, io::ErrorKind::kLocked);
  close(lock);
  EXPECT_TRUE(Open().has_value());
}

TEST_F(DataDirTest, OurOwnSnapshotFilesAreNoReasonToRefuse) {
  ASSERT_TRUE(Open().has_value());
  WriteFile(raft_dir_ + "/df_meta/V004/snapshot/1-0-83-1700000000000.snap", "x");
  EXPECT_TRUE(Open().has_value());
}

TEST_F(DataDirTest, ACreationThatWasCutShortIsCompleted) {
  fs::create_directories(raft_dir_ + "/df_meta/V004/log");
  EXPECT_TRUE(Open().has_value());
  fs::remove(raft_dir_ + "/df_meta/VERSION");
  EXPECT_TRUE(Open().has_value());
  EXPECT_EQ(ReadFile(raft_dir_ + "/df_meta/VERSION"), R"({"version":"V004"})");
}

TEST_F(DataDirTest, DataWithoutItsVersionIsNotTakenForNew) {
  ASSERT_TRUE(Open().has_value());
  WriteFile(raft_dir_ + "/df_meta/V004/state/CURRENT", "x");
  fs::remove(raft_dir_ + "/df_meta/VERSION");
  ExpectRefused("VERSION");
}

TEST_F(DataDirTest, AnImportReplacesTheDataAndNothingElse) {
  auto data = *Open();
  WriteFile(data->paths().log + "/marker", "old");
  WriteFile(raft_dir_ + "/unrelated.txt", "kept");
  {
    const auto import = data->BeginImport();
    ASSERT_TRUE(import.has_value());
    WriteFile((*import)->paths().log + "/marker", "new");
    EXPECT_EQ(Marker(), "old");
    ASSERT_TRUE((*import)->Commit().has_value());
  }
  EXPECT_EQ(Marker(), "new");
  EXPECT_FALSE(Open().has_value()) << "the lock must survive the swap";
  data.reset();
  EXPECT_TRUE(Open(DataDir::Missing::kFail).has_value());
  EXPECT_EQ(Marker(), "new");
  EXPECT_EQ(ReadFile(raft_dir_ + "/unrelated.txt"), "kept");
  EXPECT_EQ(std::distance(fs::directory_iterator(raft_dir_), {}), 2);
}

TEST_F(DataDirTest, AnImportThatIsGivenUpLeavesNoTrace) {
  auto data = *Open();
  WriteFile(data->paths().log + "/marker", "old");
  {
    const auto import = *data->BeginImport();
    WriteFile(import->paths().log + "/marker", "new");
  }
  EXPECT_EQ(Marker(), "old");
  EXPECT_EQ(std::distance(fs::directory_iterator(raft_dir_), {}), 1);
}

// Every state that a crash in the middle of an import can leave, and which of the two data sets must come out of it.
TEST_F(DataDirTest, AnImportCutShortAnywhereLeavesTheOldDataOrTheNew) {
  struct Case {
    const char* what;
    bool current, importing, replaced;
    const char* expected;
  };
  const Case cases[] = {
      {"while the new data was built", true, true, false, "current"},
      {"after the old data was moved away", false, true, true, "importing"},
      {"after the new data was moved in", true, false, true, "current"},
      {"after everything", true, false, false, "current"},
      {"by an older fault that lost the new data", false, false, true, "replaced"},
  };
  for (const Case& crash : cases) {
    SCOPED_TRACE(crash.what);
    fs::remove_all(raft_dir_);
    const auto make = [this](const std::string& name, const std::string& marker) {
      WriteFile(raft_dir_ + "/" + name + "/VERSION", R"({"version":"V004"})");
      WriteFile(raft_dir_ + "/" + name + "/V004/log/marker", marker);
    };
    if (crash.current) make("df_meta", "current");
    if (crash.importing) make("df_meta.importing", "importing");
    if (crash.replaced) make("df_meta.replaced", "replaced");
    for (int again = 0; again < 2; ++again) {
      ASSERT_TRUE(Open(DataDir::Missing::kFail).has_value());
      EXPECT_EQ(Marker(), crash.expected);
      EXPECT_EQ(std::distance(fs::directory_iterator(raft_dir_), {}), 1);
    }
  }
}

// Half of a directory may look like something else: without state/ it looks like databend-meta's.
TEST_F(DataDirTest, OldDataIsRemovedUnderANameThatTheNextStartRemovesWhateverIsLeft) {
  const std::string mark = "/V004/snapshot/1-0-83-1700000000000.snap";
  auto data = *Open();
  WriteFile(raft_dir_ + "/df_meta" + mark, "x");
  const Removals removals(raft_dir_);
  ASSERT_TRUE((*data->BeginImport())->Commit().has_value());
  const std::vector<std::string> names = removals.names();
  ASSERT_EQ(names.size(), 1U);
  data.reset();
  WriteFile(raft_dir_ + "/" + names.front() + mark, "x");
  ASSERT_TRUE(Open().has_value());
  EXPECT_EQ(std::distance(fs::directory_iterator(raft_dir_), {}), 1);
}

TEST_F(DataDirTest, ASparseReserveIsFilled) {
  ASSERT_TRUE(Open(DataDir::Missing::kCreate).has_value());
  const std::string reserve = raft_dir_ + "/df_meta/reserve";
  ASSERT_TRUE(io::ReplaceFile(files_, reserve, "").has_value());
  fs::resize_file(reserve, stores::kReserveBytes);
  ASSERT_TRUE(files_.Stat(reserve, io::Links::kFollow)->is_sparse);
  stores::KeepReserve(files_, raft_dir_ + "/df_meta");
  EXPECT_FALSE(files_.Stat(reserve, io::Links::kFollow)->is_sparse);
}

TEST_F(DataDirTest, TheReserveTakesUpRoomUntilADiskIsFull) {
  ASSERT_TRUE(Open(DataDir::Missing::kCreate).has_value());
  const std::string reserve = raft_dir_ + "/df_meta/reserve";
  const auto release_with = [this](std::uint64_t free_bytes) {
    files_.SetFreeBytes(free_bytes);
    const bool released = stores::ReleaseReserve(files_, raft_dir_ + "/df_meta");
    files_.SetFreeBytes(std::nullopt);
    return released;
  };
  EXPECT_FALSE(release_with(0)) << "there is none yet";
  stores::KeepReserve(files_, raft_dir_ + "/df_meta");
  EXPECT_EQ(fs::file_size(reserve), stores::kReserveBytes);
  EXPECT_FALSE(release_with(stores::kReserveBytes));
  EXPECT_TRUE(release_with(stores::kReserveBytes - 1));
  EXPECT_FALSE(fs::exists(reserve));
  ASSERT_TRUE(Open(DataDir::Missing::kFail).has_value());
}

TEST_F(DataDirTest, FreeSpaceIsKnownForADirectoryAndNotForNothing) {
  EXPECT_GT(stores::FreeDiskBytes(files_, dir_.path()).value_or(0), 0U);
  EXPECT_EQ(stores::FreeDiskBytes(files_, raft_dir_ + "/nowhere"), std::nullopt);
}

}  // namespace
}  // namespace metasrv::test
