// When operators hear of a certificate's end (config-and-cli.md §7.6).
#include "server/config/tls_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace metasrv::server {
namespace {

// Of 100 days, which end at kEnd.
constexpr const char* kCertificate = R"(-----BEGIN CERTIFICATE-----
MIIBbjCCAROgAwIBAgIUNJQ6G8V3tVKMH7Ys/4DPbs6kbAkwCgYIKoZIzj0EAwIw
DDEKMAgGA1UEAwwBeDAeFw0yNjEyMjQxODI0MTJaFw0yNzA0MDMxODI0MTJaMAwx
CjAIBgNVBAMMAXgwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARbzumIhuzHMqkD
p4pR3Bo+ZkupJy7zpbTZLiqdflTp5hJy2LBg2HLh8VwqPofrdE4o/X5mIbiOf/DG
sbZVGZ/Yo1MwUTAdBgNVHQ4EFgQU9Vas/SD7p/qm6uT5RCMByacEK5kwHwYDVR0j
BBgwFoAU9Vas/SD7p/qm6uT5RCMByacEK5kwDwYDVR0TAQH/BAUwAwEB/zAKBggq
hkjOPQQDAgNJADBGAiEAjKrscqAUqarhTIj6mdXqgtOvoTDqb1Hv85pl/0PP0TEC
IQDQUku88sXbKxr+VoPSHyXMX70Q6M1+SSG4yWJmSovcDg==
-----END CERTIFICATE-----
)";
constexpr std::time_t kEnd = 1806776652;
constexpr std::time_t kDay = 24 * 3600;

TEST(TlsFiles, ACertificateIsWarnedOfInTheLastTenthOfItsTimeAndAfterwards) {
  const std::string path = ::testing::TempDir() + "/expiry.crt";
  std::ofstream(path) << kCertificate;
  const TlsFiles files{.cert = path, .cert_setting = "`a_setting`"};
  EXPECT_EQ(WarningOfExpiry(files, kEnd - 11 * kDay), std::nullopt);
  EXPECT_EQ(WarningOfExpiry(files, kEnd - 9 * kDay).value_or(""),
            "the certificate " + path + " expires on 2027-04-03 18:24:12 UTC; renew it, or correct `a_setting`");
  EXPECT_EQ(WarningOfExpiry(files, kEnd + kDay).value_or(""),
            "the certificate " + path + " expired on 2027-04-03 18:24:12 UTC; renew it, or correct `a_setting`");
  std::filesystem::remove(path);
  EXPECT_EQ(WarningOfExpiry(files, kEnd), std::nullopt) << "whoever needs the file tells that it is missing";
}

}  // namespace
}  // namespace metasrv::server
