#include "io/real/posix/private_files.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/support/temp_dir.h"

namespace metasrv::io {
namespace {

TEST(PrivateFiles, AFileThatOthersMayReadIsNamedOnceForItsFileSystem) {
  const test::TempDir dir;
  const int file = open((dir / "backup").c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
  const auto warning_with = [file](mode_t mode) {
    EXPECT_EQ(fchmod(file, mode), 0);
    testing::internal::CaptureStderr();
    WarnIfExposed(file, "backup");
    return testing::internal::GetCapturedStderr();
  };
  EXPECT_EQ(warning_with(0600), "");
  EXPECT_THAT(warning_with(0755), testing::StartsWith("WARN: backup could not be made private, and has the mode 0755"));
  EXPECT_EQ(warning_with(0755), "");
  close(file);
}

}  // namespace
}  // namespace metasrv::io
