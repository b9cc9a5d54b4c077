// Tests files with passwords, raft secrets and keys, in the forms that editors save (config-and-cli.md §2.11).
#include "io/secret_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <fstream>

#include "config/access.h"
#include "config/backup.h"
#include "config/secrets.h"
#include "io/real/posix/posix_file_system.h"

namespace metasrv::config {
namespace {

using namespace std::string_literals;  // NOLINT(google-build-using-namespace)
using testing::ElementsAre;
using testing::HasSubstr;

std::string SavedSecret(const std::string& bytes) {
  const std::string path = testing::TempDir() + "/secret-" + std::to_string(getpid());
  std::ofstream(path) << bytes;
  return path;
}

TEST(PasswordFile, GivesOnePasswordHoweverItWasSaved) {
  for (const std::string& file :
       {"p w"s, "p w\r\n"s, "p w\n\n"s, " p w \n"s, "\xef\xbb\xbfp w\r\n"s, "\xff\xfep\0 \0w\0\r\0\n\0"s}) {
    Config config;
    config.grpc_api_user = "u";
    config.grpc_api_password_file = SavedSecret(file);
    ASSERT_TRUE(ReadSecretFiles(config));
    const server::access::Logins logins(LoginsOf(config));
    EXPECT_TRUE(logins.Check("u", "p w")) << file;
    EXPECT_EQ(logins.Check("u", file).has_value(), file == "p w") << file;
    EXPECT_THAT(config.value_warnings, ElementsAre());
  }
}

TEST(PasswordFile, IsRefusedWithoutAWholeText) {
  for (const auto& [file, cause] : {std::pair("\n \n"s, "is empty"), std::pair("\xff\xfep\0w"s, "cut short")}) {
    Config config;
    config.grpc_api_password_file = SavedSecret(file);
    EXPECT_THAT(ReadSecretFiles(config).error(), HasSubstr(cause));
  }
}

TEST(RaftSecretFiles, YieldSecretsThatAreValidInAHeader) {
  Config config;
  config.raft.raft_secret_file = config.raft.raft_accepted_secrets_file = SavedSecret("\xef\xbb\xbfsecret\r\n\r\n");
  ASSERT_TRUE(ReadSecretFiles(config));
  EXPECT_EQ(config.raft.raft_secret, "secret");
  EXPECT_THAT(config.raft.raft_accepted_secrets, ElementsAre("secret"));
}

TEST(RaftSecretFiles, GiveASecretForEachLine) {
  Config config;
  config.raft.raft_accepted_secrets_file = SavedSecret("o#ld\n\n new\n");
  ASSERT_TRUE(ReadSecretFiles(config));
  EXPECT_THAT(config.raft.raft_accepted_secrets, ElementsAre("o#ld", "new"));
}

TEST(RaftSecretFiles, WithACommentAreRefused) {
  for (const auto file : {&RaftConfig::raft_secret_file, &RaftConfig::raft_accepted_secrets_file}) {
    for (const char* text : {"#old\n", "new\r\n  # old\r\n"}) {
      Config config;
      config.raft.*file = SavedSecret(text);
      EXPECT_THAT(ReadSecretFiles(config).error_or(""), HasSubstr("a comment is no secret")) << text;
    }
  }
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
}  // namespace metasrv::config
