// Tests the S3 store against the server that tests/e2e/object_store_test.py starts. That script passes the port and the
// credentials in environment variables.
#include <cstdlib>

#include "io/files.h"
#include "io/real/bucket/open.h"
#include "io/real/posix/posix_file_system.h"
#include "tests/io/object_store_contract.h"
#include "tests/support/temp_dir.h"

namespace metasrv::io {
namespace {

std::string Variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::unique_ptr<ObjectStore> OpenOnServer(const std::string& path, const std::string& parameters = "",
                                          const std::string& host = "127.0.0.1") {
  const std::string endpoint = "http://" + host + ":" + Variable("METASRV_TEST_S3_PORT");
  return OpenObjectStore("s3://" + path + "?endpoint=" + endpoint + parameters, PosixFileSystem(), ObjectAccess::kWrite)
      .value();
}

struct ServerWorld final : ObjectWorld {
  explicit ServerWorld(bool virtual_host) : is_virtual_host(virtual_host) {}

  std::unique_ptr<ObjectStore> Connect() override {
    // libcurl itself resolves every subdomain of localhost to the loopback address.
    return is_virtual_host ? OpenOnServer(path, "&region=eu-central-1&addressing=virtual", "localhost")
                           : OpenOnServer(path);
  }

  static inline int count = 0;
  const std::string path = "contract/world/" + std::to_string(++count);
  const bool is_virtual_host;
};

template <bool kVirtualHost>
std::unique_ptr<ObjectWorld> MakeServerWorld() {
  return std::make_unique<ServerWorld>(kVirtualHost);
}

std::vector<ObjectWorldMaker> ServerWorlds(std::size_t count) {
  std::vector<ObjectWorldMaker> makers = {{"Path", MakeServerWorld<false>}, {"VirtualHost", MakeServerWorld<true>}};
  makers.resize(Variable("METASRV_TEST_S3_PORT").empty() ? 0 : count);
  return makers;
}

class S3Server : public ObjectStoreContract {};

TEST_P(S3Server, AListingSpansPagesAndHasTheTimesOfTheServer) {
  ObjectNames names;
  for (int i = 1000; i < 2003; ++i) ASSERT_TRUE(Succeeds(store_->Put(names.emplace_back(std::to_string(i)), "")));
  EXPECT_EQ(NamesIn(*store_, "", "1000", 5000), ObjectNames(names.begin() + 1, names.end()));
  const WallMillis modified = store_->List("2002", "", 1).value().at(0).modified.value();
  EXPECT_NEAR(modified.value() / 1000.0, std::time(nullptr), 600);
}

TEST_P(S3Server, APutOfMoreThanAPartWorksInABucketWithoutAPrefix) {
  const auto bucket = OpenOnServer("contract");
  const std::string half(4'500'000, 'a');
  ASSERT_TRUE(Succeeds(bucket->Put("kept/in parts", half + half + "end")));
  EXPECT_EQ(NamesIn(*bucket, "", "", 1), ObjectNames{"kept/in parts"});
}

TEST_P(S3Server, AnAbsentBucketIsNotAnAbsentObject) {
  const auto store = OpenOnServer("absent/prefix");
  EXPECT_TRUE(FailsWith(store->Get("a", 0, 1), ErrorKind::kIo, "create the bucket"));
  EXPECT_TRUE(FailsWith(store->List("", "", 1), ErrorKind::kIo, "create the bucket"));
  EXPECT_TRUE(FailsWith(store->Delete("a"), ErrorKind::kIo, "create the bucket"));
  EXPECT_TRUE(FailsWith(store->Put("a", std::string(8'000'000, 'a')), ErrorKind::kIo, "create the bucket"));
}

TEST_P(S3Server, AWrongSecretIsRefusedUntilTheFileIsCorrected) {
  const test::TempDir dir;
  const std::string start =
      "[default]\naws_access_key_id = " + Variable("AWS_ACCESS_KEY_ID") + "\naws_secret_access_key = ";
  const auto store = OpenOnServer("contract/rotated", "&credentials_file=" + (dir / "keys"));
  ASSERT_TRUE(ReplaceFile(PosixFileSystem(), dir / "keys", start + "wrong"));
  EXPECT_TRUE(FailsWith(store->Put("a", std::string(8'000'000, 'a')), ErrorKind::kIo,
                        "check the credentials in the profile [default]"));
  ASSERT_TRUE(ReplaceFile(PosixFileSystem(), dir / "keys", start + Variable("AWS_SECRET_ACCESS_KEY")));
  EXPECT_TRUE(Succeeds(store->Put("a", "x")));
}

INSTANTIATE_TEST_SUITE_P(Server, ObjectStoreContract, testing::ValuesIn(ServerWorlds(2)),
                         testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(Server, S3Server, testing::ValuesIn(ServerWorlds(1)), testing::PrintToStringParamName());
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(S3Server);

}  // namespace
}  // namespace metasrv::io
