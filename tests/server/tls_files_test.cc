// Tests how the expiry of certificates is reported to operators (config-and-cli.md §7.6).
#include "config/tls_files.h"

#include <gtest/gtest.h>

namespace metasrv::config {
namespace {

// A certificate that is valid for 100 days and expires at kEnd.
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
constexpr std::uint64_t kEnd = 1806776652;

TEST(TlsFiles, EachFileInUseReportsItsExpiry) {
  const TlsFiles files{.cert = "node.crt", .ca = "ca.crt"};
  const auto ends = CertificateEnds(files, kCertificate, kCertificate);
  ASSERT_EQ(ends.size(), 2U);
  EXPECT_EQ(ends[0].file + " " + ends[1].file, "node.crt ca.crt");
  EXPECT_EQ(ends[0].not_after, kEnd);
  EXPECT_EQ(ends[1].date, "2027-04-03 18:24:12 UTC");
  EXPECT_EQ(CertificateEnds(files, kCertificate, "").size(), 1U);
}

}  // namespace
}  // namespace metasrv::config
