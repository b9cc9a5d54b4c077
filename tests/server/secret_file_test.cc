// Tests files with passwords, raft secrets and keys, in the forms that editors save (config-and-cli.md §2.11).
#include "io/secret_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <fstream>

#include "io/posix/posix_file_system.h"
#include "server/config/access.h"
#include "server/config/backup.h"
#include "server/config/secrets.h"

namespace metasrv::server {
namespace {

using namespace std::string_literals;  // NOLINT(google-build-using-namespace)
using testing::ElementsAre;
using testing::HasSubstr;

std::string SavedSecret(const std::string& bytes) {
  const std::string path = testing::TempDir() + "/secret-" + std::to_string(getpid());
  std::ofstream(path) << bytes;
  return path;
}

TEST(PasswordFile, AcceptsBothItsVisibleTextAndTheBytesThatEarlierReleasesRead) {
  struct Row {
    std::string file;      // the bytes of the file
    std::string released;  // the password that earlier releases read from the file
    std::string text;      // the password as an editor shows it
    const char* warning;
  };
  const std::string utf16 = "\xff\xfep\0w\0\r\0\n\0"s;
  for (const Row& row : {Row{"pw", "pw", "pw", nullptr}, Row{"p w\r\n", "p w", "p w", nullptr},
                         Row{"pw\n\n", "pw\n", "pw", "empty lines"}, Row{" pw \n", " pw ", "pw", "blanks"},
                         Row{"\xef\xbb\xbfpw\r\n", "\xef\xbb\xbfpw", "pw", "byte order mark;"},
                         Row{utf16, utf16, "pw", "is UTF-16"}, Row{"\n\n", "\n", "\n", "all of it is the secret"},
                         Row{"# note\npw\n", "# note\npw", "# note\npw", "several lines"}}) {
    Config config;
    config.grpc_api_user = "u";
    config.grpc_api_password_file = SavedSecret(row.file);
    ASSERT_TRUE(ReadSecretFiles(config));
    const access::Logins logins(LoginsOf(config));
    EXPECT_TRUE(logins.Check("u", row.released) && logins.Check("u", row.text)) << row.file;
    EXPECT_FALSE(logins.Check("u", "") || logins.Check("u", row.text + "\r")) << row.file;
    ASSERT_EQ(config.value_warnings.size(), row.warning == nullptr ? 0U : 1U) << row.file;
    for (const std::string& warning : config.value_warnings) {
      EXPECT_THAT(warning, testing::AllOf(HasSubstr(row.warning), HasSubstr(*config.grpc_api_password_file)));
    }
  }
}

TEST(PasswordFile, IsSentAsEarlierReleasesSentItUnlessTheHandshakeCannotCarryThat) {
  EXPECT_EQ(io::ParsePassword("\xef\xbb\xbfpw\n\n").value, "\xef\xbb\xbfpw\n");
  EXPECT_EQ(io::ParsePassword("\xfe\xff\0p\0w\0\n"s).value, "pw");
}

TEST(RaftSecretFiles, YieldSecretsThatAreValidInAHeader) {
  Config config;
  config.raft.raft_secret_file = config.raft.raft_accepted_secrets_file = SavedSecret("\xef\xbb\xbfsecret\r\n\r\n");
  ASSERT_TRUE(ReadSecretFiles(config));
  EXPECT_EQ(config.raft.raft_secret, "secret");
  EXPECT_THAT(config.raft.raft_accepted_secrets, ElementsAre("secret"));
  EXPECT_EQ(config.value_warnings.size(), 2U);
}

TEST(RaftSecretFiles, AcceptEveryLineAndWarnOfCommentsAndBlanks) {
  Config config;
  config.raft.raft_accepted_secrets_file = SavedSecret("# old\n new\n");
  ASSERT_TRUE(ReadSecretFiles(config));
  EXPECT_THAT(config.raft.raft_accepted_secrets, ElementsAre("# old", " new", "new"));
  EXPECT_THAT(config.value_warnings, ElementsAre(HasSubstr("has a comment")));
}

TEST(SecretFile, ThatIsAPipeGivesEveryReaderTheSameKey) {
  std::array<int, 2> ends{};
  ASSERT_EQ(pipe(ends.data()), 0);
  const std::string key(64, 'a');
  const std::string text = "# the archive's key\r\n  " + key + "\r\n\r\n";
  ASSERT_EQ(write(ends[1], text.data(), text.size()), std::ssize(text));
  close(ends[1]);
  Config config;
  config.backup.url = "/archive";
  config.backup.key_file = "/dev/fd/" + std::to_string(ends[0]);  // stays open, so that no later pipe gets this path
  for (int reader = 0; reader < 2; ++reader) {
    EXPECT_EQ(ReadArchiveKey(config).value()->id(), archive::Key::Parse(key)->id());
  }
}

TEST(SecretFile, ThatNeverEndsIsRefused) {
  EXPECT_EQ(io::ReadSecretFile(io::PosixFileSystem(), "/dev/zero").error().code, EFBIG);
}

}  // namespace
}  // namespace metasrv::server
