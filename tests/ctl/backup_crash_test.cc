// Tests exporting a backup file to the simulated file system. Each file system call in turn fails or meets a power cut.
#include <gtest/gtest.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "ctl/offline/streams/backup_file.h"
#include "ctl/offline/streams/backup_writer.h"
#include "io/files.h"
#include "io/real/host/memory_limit.h"
#include "io/sim/disk/sim_file_system.h"
#include "tests/ctl/test_terminal.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kBackupPath = "/backups/meta.jsonl";
constexpr const char* kPartialPath = "/backups/meta.jsonl.partial";
constexpr std::uint64_t kPowerCutSeeds = 12;
constexpr const char* kOldBackup = "old\n";
constexpr const char* kNoFile = "(absent)";

// What exists at the target path before the export.
enum class Target : std::uint8_t {
  kAbsent,
  kOlderBackup,
  kOlderBackupAndPartialFile,
  kLinkToOlderBackup,
  kMountedFile,  // a bind mount, as in a container: rename fails, so the export copies over the file
};

// Returns a line that is longer than one block of BackupWriter.
const std::string& LongLine() {
  static const std::string line(300'000, 'n');
  return line;
}

std::string NewBackup() { return LongLine() + "\nend\n"; }

// Runs one export and injects `fault` into its file system call number `faulty_call`.
class FaultyExport {
 public:
  FaultyExport(Target target, std::uint64_t seed, std::size_t faulty_call, io::CallFault fault)
      : target_(target), files_(seed) {
    Prepare();
    files_.SetInterceptor([&](io::FileCall /*call*/, const std::string& /*path*/) {
      was_hit_ |= calls_ == faulty_call;
      return calls_++ == faulty_call ? fault : io::CallFault();
    });
    result_ = Write(target == Target::kLinkToOlderBackup ? "/latest" : kBackupPath);
    files_.SetInterceptor(nullptr);
  }

  // Returns false if the export made too few calls to reach the faulty one.
  [[nodiscard]] bool was_hit() const { return was_hit_; }
  [[nodiscard]] const std::expected<void, std::string>& result() const { return result_; }
  [[nodiscard]] std::string warnings() const { return tool_.err.str(); }

  void CutPower() {
    files_.CutPower();
    files_.Restart();
  }

  [[nodiscard]] testing::AssertionResult HasAWholeBackup() {
    const std::string found = Content(kBackupPath);
    if (found == NewBackup()) return testing::AssertionSuccess();
    if (result_) return testing::AssertionFailure() << "the export succeeded, but the file is not the new backup";
    if (found == (target_ == Target::kAbsent ? kNoFile : kOldBackup)) return testing::AssertionSuccess();
    if (target_ == Target::kMountedFile && Content(kPartialPath) == NewBackup()) return testing::AssertionSuccess();
    return testing::AssertionFailure() << "neither backup is whole: the file has " << found.size() << " bytes";
  }

 private:
  void Prepare() {
    ASSERT_TRUE(io::CreateDirectories(files_, "/backups"));
    if (target_ == Target::kAbsent) return;
    ASSERT_TRUE(io::ReplaceFile(files_, kBackupPath, kOldBackup));
    if (target_ == Target::kLinkToOlderBackup) files_.CreateLink("/latest", "backups/meta.jsonl");
    if (target_ == Target::kMountedFile) files_.Mount(kBackupPath);
    if (target_ != Target::kOlderBackupAndPartialFile) return;
    ASSERT_TRUE(io::ReplaceFile(files_, kPartialPath, "of a failed export\n"));
  }

  std::expected<void, std::string> Write(const std::string& db) {
    const auto writer = BackupWriter::Open(tool_.terminal, db);
    if (!writer) return std::unexpected(writer.error());
    if (auto written = (*writer)->Write(LongLine()); !written) return written;
    if (auto written = (*writer)->Write("end"); !written) return written;
    return (*writer)->Finish();
  }

  std::string Content(const std::string& path) { return io::ReadFile(files_, path, 1U << 20U).value_or(kNoFile); }

  const Target target_;
  io::SimFileSystem files_;
  const TestTerminal tool_{files_};
  std::size_t calls_ = 0;
  bool was_hit_ = false;
  std::expected<void, std::string> result_;
};

class BackupCrash : public testing::TestWithParam<Target> {
 protected:
  // Injects `fault` into each file system call of an export in turn, and passes each run to `check`. The last run has
  // no fault.
  static void ForEachCall(io::CallFault fault, std::uint64_t seeds, const auto& check) {
    bool was_hit = true;
    for (std::size_t call = 0; was_hit && !HasFailure(); ++call) {
      for (std::uint64_t seed = 0; seed < seeds; ++seed) {
        SCOPED_TRACE("call " + std::to_string(call) + ", seed " + std::to_string(seed));
        FaultyExport run(GetParam(), seed, call, fault);
        was_hit = run.was_hit();
        EXPECT_TRUE(was_hit || run.result());
        check(run);
      }
    }
  }
};

TEST_P(BackupCrash, APowerCutInAnyCallOrAfterTheLastLeavesAWholeBackup) {
  ForEachCall({.halts = true}, kPowerCutSeeds, [](FaultyExport& run) {
    run.CutPower();
    EXPECT_TRUE(run.HasAWholeBackup());
  });
}

TEST_P(BackupCrash, AnyFailingCallIsNamedAndLeavesAWholeBackup) {
  for (const int code : {EIO, ENOSPC}) {
    ForEachCall({.error = code}, 3, [code](FaultyExport& run) {
      const std::string error = run.result().error_or(run.warnings());
      EXPECT_EQ(error.contains(std::strerror(code)), run.was_hit()) << error;
      EXPECT_TRUE(run.HasAWholeBackup());
      run.CutPower();
      EXPECT_TRUE(run.HasAWholeBackup());
    });
  }
}

TEST_P(BackupCrash, ShortReadsAndWritesChangeNothing) {
  ForEachCall({.is_short = true}, 1, [](FaultyExport& run) {
    EXPECT_TRUE(run.result());
    EXPECT_TRUE(run.HasAWholeBackup());
  });
}

INSTANTIATE_TEST_SUITE_P(Over, BackupCrash,
                         testing::Values(Target::kAbsent, Target::kOlderBackup, Target::kOlderBackupAndPartialFile,
                                         Target::kLinkToOlderBackup, Target::kMountedFile));

TEST(BackupReader, AFailedReadIsNotTheEndOfTheFile) {
  io::SimFileSystem files(1);
  ASSERT_TRUE(io::ReplaceFile(files, "/backup", "first line\nsecond line\n"));
  std::istringstream none;
  const auto reader = BackupReader::Open(files, "/backup", none, io::ReadSystemMemory());
  ASSERT_TRUE(reader) << reader.error();
  files.Halt();
  const auto line = (*reader)->Next();
  ASSERT_FALSE(line);
  EXPECT_TRUE(line.error().contains("can not read /backup: Input/output error")) << line.error();
}

}  // namespace
}  // namespace metasrv::ctl
