// Tests how the settings of the TLS policy are read. tests/e2e/tls_policy_test.py has the connections.
#include "config/tls_policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace metasrv::config {
namespace {

using io::TlsGroup;

std::expected<ConfiguredTlsPolicy, std::string> PolicyFrom(std::vector<const char*> flags,
                                                           const std::map<std::string, std::string>& variables = {}) {
  flags.insert(flags.begin(), "databend-meta");
  return TlsPolicyOf(
      LoadConfig(ParseCommandLine(static_cast<int>(flags.size()), flags.data()).value(), variables).value());
}

std::expected<ConfiguredTlsPolicy, std::string> PolicyOfFlags(const char* version, const char* groups) {
  return PolicyFrom({"--tls-min-protocol-version", version, "--tls-key-exchange-groups", groups});
}

TEST(TlsPolicy, ByDefaultIsThatOfTheToolsAndWarnsOfNothing) {
  const auto read = PolicyFrom({}).value();
  EXPECT_TRUE(read.policy.allows_tls12);
  EXPECT_EQ(read.policy.groups, io::TlsPolicy().groups);
  EXPECT_THAT(read.warnings, testing::SizeIs(0));
}

TEST(TlsPolicy, TakesAliasesInAnyCaseAndIgnoresBlanks) {
  const auto read = PolicyOfFlags(" 1.3 ", "p-384 , x25519,SECP256R1").value();
  EXPECT_FALSE(read.policy.allows_tls12);
  EXPECT_THAT(read.policy.groups, testing::ElementsAre(TlsGroup::kSecp384r1, TlsGroup::kX25519, TlsGroup::kSecp256r1));
}

TEST(TlsPolicy, OfAFlagReplacesThatOfAVariable) {
  const auto read =
      PolicyFrom({"--tls-key-exchange-groups", "P-256"},
                 {{"METASRV_TLS_MIN_PROTOCOL_VERSION", "1.3"}, {"METASRV_TLS_KEY_EXCHANGE_GROUPS", "X25519,P-384"}})
          .value();
  EXPECT_FALSE(read.policy.allows_tls12);
  EXPECT_THAT(read.policy.groups, testing::ElementsAre(TlsGroup::kSecp256r1));
}

TEST(TlsPolicy, WithAMistakeIsRefusedInTheOrderOfTheChecks) {
  const auto error_of = [](const char* version, const char* groups) {
    return PolicyOfFlags(version, groups).error_or("");
  };
  EXPECT_THAT(error_of("1.1", "none"), testing::HasSubstr("invalid TLS minimum protocol version"));
  EXPECT_THAT(error_of("1.2", "X25519,X25519,P-521"), testing::HasSubstr("unsupported TLS key exchange group `P-521`"));
  EXPECT_THAT(error_of("1.2", "P-256,secp256r1"), testing::HasSubstr("is listed more than once"));
  EXPECT_THAT(error_of("1.2", ""), testing::HasSubstr("key exchange groups is empty"));
  EXPECT_THAT(error_of("1.2", "MLKEM768,secp256r1MLKEM768"), testing::HasSubstr("can be used with TLS 1.2"));
}

TEST(TlsPolicy, WarnsOfAConfiguredGroupThatOpenSslLacksAndNeedsOneThatItHas) {
  const bool has_group = io::IsAvailable(TlsGroup::kMlKem1024);
  EXPECT_EQ(PolicyOfFlags("1.3", "MLKEM1024,X25519").value().warnings.size(), has_group ? 0U : 1U);
  EXPECT_EQ(PolicyOfFlags("1.3", "MLKEM1024").has_value(), has_group);
}

}  // namespace
}  // namespace metasrv::config
