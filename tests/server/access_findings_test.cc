// Tests the health check that compares the members' access settings.
#include "server/health/access_findings.h"

#include <gtest/gtest.h>

#include "server/access/exposure.h"
#include "server/access/logins.h"
#include "server/access/settings.h"

namespace metasrv::server {
namespace {

constexpr access::Setup kStrictSetup{.has_logins = true, .checks_passwords = true, .demands_secret = true};

pb::Member ReportWith(std::uint64_t id, const std::vector<access::Login>& logins,
                      const access::Setup& setup = kStrictSetup, access::Tls client_tls = access::Tls::kRequired) {
  const access::Settings settings = SettingsOf(setup, {access::Reach{.tls = client_tls}, {}, {}}, logins);
  const auto digests = access::Logins(logins).PasswordDigests();
  pb::Member member;
  member.set_id(id);
  member.mutable_report()->mutable_access_options()->insert(settings.options.begin(), settings.options.end());
  member.mutable_report()->mutable_logins()->insert(settings.roles.begin(), settings.roles.end());
  member.mutable_report()->mutable_password_digests()->insert(digests.begin(), digests.end());
  return member;
}

std::string DifferencesOf(const std::vector<pb::Member>& members) {
  const auto finding = CompareAccess(members);
  return finding ? finding->text : "";
}

TEST(AccessFindings, EqualSettingsAndMembersThatReportNoneAreNoDifference) {
  pb::Member without_digests = ReportWith(3, {{"query", "a"}});
  without_digests.mutable_report()->clear_password_digests();
  EXPECT_EQ(
      DifferencesOf({ReportWith(1, {{"query", "a"}}), ReportWith(2, {{"query", "a"}}), without_digests, pb::Member()}),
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
  polled[1].mutable_report()->set_uptime_ms(5000);
  for (const std::uint64_t uptime_ms : {6000U, 100U}) {
    std::vector full = polled;
    for (pb::Member& report : full) report.mutable_report()->clear_password_digests();
    full[1].mutable_report()->set_uptime_ms(uptime_ms);
    AddDigests(polled, full);
    EXPECT_EQ(CompareAccess(full).has_value(), uptime_ms > 5000);
  }
}

pb::Member Sending(std::uint64_t id, const std::string& sent, const std::vector<std::string>& accepted) {
  pb::Member member = ReportWith(id, {});
  pb::MemberReport& report = *member.mutable_report();
  report.set_accepts_previous_secret(true);
  report.set_secret_digest(sent);
  for (const std::string& digest : accepted) report.add_accepted_secret_digests(digest);
  for (const std::uint64_t voter : {1U, 2U, 3U}) report.add_voters(voter);
  return member;
}

TEST(AccessFindings, ANewSecretWorksWhenAQuorumAndEveryReachedMemberAgreeOnIt) {
  const pb::Member own = Sending(1, "new", {"new", "second"});
  const auto works_with = [&own](const pb::Member& second, const std::set<std::uint64_t>& unreachable = {3}) {
    pb::Member silent;
    silent.set_id(3);
    return NewSecretWorks(own.report(), {own, second, silent}, unreachable);
  };
  EXPECT_TRUE(works_with(Sending(2, "new", {"new"})));
  EXPECT_TRUE(works_with(Sending(2, "new", {}))) << "release 7";
  EXPECT_TRUE(works_with(Sending(2, "second", {"new", "second"}))) << "a secret for each node";
  EXPECT_FALSE(works_with(Sending(2, "second", {"old", "second"})));
  EXPECT_FALSE(works_with(Sending(2, "old", {"old"})));
  EXPECT_FALSE(works_with(Sending(2, "another", {"another"})));
  EXPECT_FALSE(works_with(Sending(2, "new", {"new"}), {})) << "one missed poll";
  EXPECT_FALSE(works_with(Sending(2, "new", {"new"}), {2, 3})) << "no quorum";
}

TEST(AccessFindings, DifferentNewSecretsAreAFinding) {
  EXPECT_EQ(DifferencesOf({Sending(1, "a", {"a"}), Sending(2, "b", {"b"}), Sending(3, "a", {"a"})}),
            "The members' access settings differ: the new raft secret differs between nodes 1, 3 and node 2.");
}

}  // namespace
}  // namespace metasrv::server
