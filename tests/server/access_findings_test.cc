// Tests the health check that compares the members' access settings.
#include "server/health/access_findings.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "server/access/logins.h"

namespace metasrv::server {
namespace {

constexpr access::Setup kStrictSetup{.has_logins = true, .checks_passwords = true, .demands_secret = true};

// Returns a member's health report after a round trip through JSON, as another member receives it.
HealthReport ReportWith(std::uint64_t id, const std::vector<access::Login>& logins,
                        const access::Setup& setup = kStrictSetup, access::Tls client_tls = access::Tls::kRequired) {
  HealthReport own{.access_settings = SettingsOf(setup, {access::Reach{.tls = client_tls}, {}, {}}, logins)};
  own.access_settings.password_digests = access::Logins(logins).PasswordDigests();
  return ReportOf({NodeId(id), "", ""}, ToJson(own));
}

std::string DifferencesOf(const std::vector<HealthReport>& members) {
  const auto finding = CompareAccess(members);
  return finding ? finding->text : "";
}

TEST(AccessFindings, EqualSettingsAndMembersThatReportNoneAreNoDifference) {
  HealthReport without_digests = ReportWith(3, {{"query", "a"}});
  without_digests.access_settings.password_digests.clear();
  EXPECT_EQ(
      DifferencesOf({ReportWith(1, {{"query", "a"}}), ReportWith(2, {{"query", "a"}}), without_digests, {.id = 4}}),
      "");
}

TEST(AccessFindings, OneFindingNamesEachDifferenceAndItsMembers) {
  access::Setup lenient = kStrictSetup;
  lenient.checks_passwords = false;
  lenient.admin_login = access::AdminLogin::kAll;
  EXPECT_EQ(DifferencesOf({ReportWith(0, {{"query", "a"}, {"old", "c"}}), ReportWith(1, {{"query", "b"}}),
                           ReportWith(2, {{"query", "a", true}}, lenient, access::Tls::kOptional)}),
            "The members' access settings differ: the login old is read-write on node 0 and missing on nodes 1, 2; "
            "the login query is read-write on nodes 0, 1 and read-only on node 2; "
            "the password of query differs between nodes 0, 2 and node 1; "
            "TLS on the client port is required on nodes 0, 1 and optional on node 2; "
            "`admin_api_login` is none on nodes 0, 1 and all on node 2; "
            "`grpc_auth.strict` is true on nodes 0, 1 and false on node 2.");
}

TEST(AccessFindings, FullReportsTakeTheDigestsOfThePollUnlessTheMemberHasRestarted) {
  std::vector polled{ReportWith(1, {{"query", "a"}}), ReportWith(2, {{"query", "b"}})};
  polled[1].uptime_ms = 5000;
  for (const std::uint64_t uptime_ms : {6000U, 100U}) {
    std::vector full = polled;
    for (HealthReport& report : full) report.access_settings.password_digests.clear();
    full[1].uptime_ms = uptime_ms;
    AddPasswordDigests(polled, full);
    EXPECT_EQ(CompareAccess(full).has_value(), uptime_ms > 5000);
  }
}

}  // namespace
}  // namespace metasrv::server
