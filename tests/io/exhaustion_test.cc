#include "io/real/posix/exhaustion.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <new>
#include <stdexcept>
#include <system_error>
#include <thread>

#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "io/temporary_paths.h"
#include "tests/support/temp_dir.h"

namespace metasrv::io {
namespace {

// Each test has a temporary directory, and one that has become permanent.
class ExhaustionDeathTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(CreateDirectories(PosixFileSystem(), dir_ / "temporary/state"));
    ASSERT_TRUE(CreateDirectories(PosixFileSystem(), dir_ / "permanent/state"));
    for (int file = 0; file < 200; ++file)
      std::filesystem::create_symlink(dir_ / "permanent", dir_ / ("temporary/state/" + std::to_string(file)));
  }

  // `fail` runs on a thread of its own, because the test's thread would catch its exception.
  void RunTool(void (*fail)()) const {
    ExitWhenExhausted();
    AddTemporaryPath(dir_ / "temporary");
    AddTemporaryPath(dir_ / "permanent");
    ForgetTemporaryPath(dir_ / "permanent");
    std::thread(fail).join();
  }

  void ExpectExit(void (*fail)(), const char* message) const {
    EXPECT_EXIT(RunTool(fail), testing::ExitedWithCode(1), message);
    EXPECT_FALSE(std::filesystem::exists(dir_ / "temporary"));
    EXPECT_TRUE(std::filesystem::exists(dir_ / "permanent/state"));
  }

  const test::TempDir dir_;
};

TEST_F(ExhaustionDeathTest, ARefusedAllocationIsAnError) {
  ExpectExit([] { std::get_new_handler()(); }, "no further memory");
}

TEST_F(ExhaustionDeathTest, ARefusedThreadIsAnError) {
  ExpectExit([] { throw std::system_error(EAGAIN, std::generic_category()); }, "no further thread");
}

TEST_F(ExhaustionDeathTest, ALibraryThatAbortsAfterAFailedMallocIsAnError) {
  const auto fail = [] {
    errno = ENOMEM;
    std::abort();
  };
  ExpectExit(fail, "no further memory");
}

TEST_F(ExhaustionDeathTest, AnyOtherCrashStaysACrash) {
  EXPECT_EXIT(RunTool([] { throw std::logic_error("a bug"); }), testing::KilledBySignal(SIGABRT), "a bug");
}

}  // namespace
}  // namespace metasrv::io
