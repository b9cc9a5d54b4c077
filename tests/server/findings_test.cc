#include "server/health/findings.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <functional>
#include <set>

#include "report/json.h"
#include "server/admin/embedded_files.h"
#include "server/health/poller.h"
#include "server/health/readiness.h"

namespace metasrv::server {
namespace {

using report::Members;
using Numbers = google::protobuf::RepeatedField<std::uint64_t>;

constexpr std::uint64_t kNowMs = 1'700'000'000'000;

pb::MemberReport& Of(pb::Member& member) { return *member.mutable_report(); }

void Assign(Numbers* numbers, std::initializer_list<std::uint64_t> values) {
  numbers->Assign(values.begin(), values.end());
}

Members HealthyCluster() {
  Members members;
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    pb::Member& member = members.emplace_back();
    member.set_id(id);
    member.set_address("meta-" + std::to_string(id) + ":28004");
    EXPECT_TRUE(report::ParseJson(R"({"version":"1.0","uptime_ms":60000,"term":4,"voters":[1,2,3],"cluster":"5",
        "entries":20000,"committed":20000,"applied":20000,"sync_ms":2})",
                                  Of(member)));
    Of(member).set_role(id == 1 ? pb::ROLE_LEADER : pb::ROLE_FOLLOWER);
    Of(member).set_clock_ms(kNowMs);
    Of(member).set_log_time_ms(kNowMs);
  }
  return members;
}

// Returns the findings, separated by spaces: "code:node" for one about a node, and "code" for one about the cluster.
std::string CodesOf(const Members& members) {
  std::string codes;
  for (const Finding& finding : Diagnose(members).findings) {
    EXPECT_FALSE(Advise(finding.remedy, {}).empty()) << finding.text;
    codes.append(codes.empty() ? "" : " ").append(finding.code.name);
    if (finding.node) codes += ":" + std::to_string(*finding.node);
  }
  return codes;
}

void Silence(pb::Member& member, const char* reason) {
  member.clear_report();
  member.set_silence(reason);
}

void RunUpstream(pb::Member& member) {
  member.set_runs_upstream(true);
  Silence(member, "it still runs upstream");
}

void Warn(pb::Warning* warning, const char* text, bool is_fault = false) {
  warning->set_text(text);
  warning->set_remedy("Repair it.");
  warning->set_is_fault(is_fault);
}

// Nodes 1 and 2 still run upstream. Node 3 is converted and waits for a leader, with a port that upstream's
// configuration leaves unsecured.
void ConvertOnlyTheLast(Members& members) {
  RunUpstream(members[0]);
  RunUpstream(members[1]);
  Of(members[2]).set_starting(true);
  Of(members[2]).set_read(pb::READ_LEADER_UNKNOWN);
  Warn(Of(members[2]).add_access_warnings(), "a port is open");
}

pb::Certificate& ExpireIn(pb::Member& member, std::uint64_t days) {
  pb::Certificate& certificate = *Of(member).add_certificates();
  certificate.set_file("node.crt");
  certificate.set_not_after(kNowMs / 1000 + days * 24 * 3600);
  certificate.set_date("a date");
  return certificate;
}

struct Fault {
  std::function<void(Members&)> inject;
  std::string codes;  // the expected result of CodesOf
  std::string text;   // a substring of the last finding's text
};

std::vector<Fault> FaultsOfMembers() {
  return {
      {[](auto& m) { Of(m[2]).set_membership(pb::MEMBERSHIP_WAITING), Of(m[2]).set_waiting("run confirm-move"); },
       "last_quorum not_member:3", "does not count as a member"},
      {[](auto& m) { Of(m[1]).set_space(pb::SPACE_LOW), Of(m[1]).set_shortage("only deletions"); }, "low_space:2",
       "Node 2 is short of disk space."},
      {[](auto& m) {
         (*Of(m[0]).mutable_access_options())["TLS"] = "off";
         (*Of(m[1]).mutable_access_options())["TLS"] = "required";
       },
       "access_differs", "TLS is off on node 1 and required on node 2."},
      {[](auto& m) { Of(m[1]).set_disk(pb::DISK_SLOW); }, "disk_slow:2", "Node 2's disk is slow"},
      {[](auto& m) { Of(m[0]).set_sync_ms(400); }, "disk_slow:1", "an fsync takes 400 ms"},
      {[](auto& m) { Of(m[1]).set_disk(pb::DISK_STALLED); }, "last_quorum disk_stalled:2",
       "has not completed a write for ten seconds"},
      {[](auto& m) { Assign(Of(m[1]).mutable_reached_limits(), {0}); }, "at_limit:2",
       "has reached its limit of connections"},
      {[](auto& m) { Assign(Of(m[1]).mutable_reached_limits(), {3}); }, "busy:2", "has asked clients to try again"},
      {[](auto& m) { Of(m[2]).set_quarantined(true); }, "quarantined:3", "until a snapshot replaces it"},
      {[](auto& m) { Of(m[1]).set_space(pb::SPACE_CRITICAL), Of(m[1]).set_read(pb::READ_TIMED_OUT); },
       "last_quorum low_space:2", "space"},
      {[](auto& m) { Assign(Of(m[0]).mutable_voters(), {1}), Of(m[2]).set_membership(pb::MEMBERSHIP_REMOVED); },
       "removed:3", "still runs"},
      {[](auto& m) { Of(m[2]).set_read(pb::READ_UNKNOWN); }, "not_ready:3", "no linearizable read has ended"},
      {[](auto& m) { Of(m[2]).set_stop(pb::STOP_WAITING); }, "not_ready:3", "the process is stopping"},
      {[](auto& m) { Of(m[2]).set_file_error("1.wal was deleted"); }, "files_lost:3", "1.wal was deleted"},
      {[](auto& m) { Of(m[2]).set_foreign_join("other:1"); }, "foreign_join:3", "another cluster than other:1"},
      {[](auto& m) { ExpireIn(m[0], 31), ExpireIn(m[1], 30), ExpireIn(m[2], 8); },
       "certificate_expires:2 certificate_expires:3", "node.crt expires on a date"},
      {[](auto& m) { ExpireIn(m[1], 7), ExpireIn(m[2], 0); }, "certificate_expires_soon:2 certificate_expires_soon:3",
       "expired on"},
      {[](auto& m) { Of(m[2]).set_repairs(1); }, "repaired:3", "corrupt data within 24 hours"},
      {[](auto& m) { Of(m[2]).set_repairs(2); }, "repeated_corruption:3", "2 times"},
      {[](auto& m) { Of(m[2]).set_disputes(1); }, "states_differ:3", "no majority agreed"},
      {[](auto& m) { Of(m[2]).set_applied(3'000); }, "far_behind:3", "Node 3 is 17000 entries behind."},
      {[](auto& m) { Of(m[2]).set_applied(0), Of(m[2]).set_installing(true); }, "last_quorum not_ready:3 installing:3",
       "installing a snapshot"},
      {[](auto& m) { Of(m[2]).set_applied(Of(m[2]).applied() - 7), Of(m[2]).set_read(pb::READ_TIMED_OUT); },
       "no_reads:3 unapplied:3", "7 committed"},
      {[](auto& m) { Of(m[0]).set_clock_ms(Of(m[0]).clock_ms() + 61'000); }, "clocks_differ:1",
       "is 61 s ahead of that of node 3"},
      {[](auto& m) { Of(m[1]).set_clock_ms(Of(m[1]).clock_ms() - 61'000); }, "clocks_differ:2", "61 s behind"},
  };
}

// Makes the archive hold a history that the cluster does not continue. Returns the report of the archive's writer.
pb::ArchiveReport& LeaveHistoryBehind(Members& members) {
  for (pb::Member& member : members) Of(member).mutable_archive()->set_url("/a");
  Of(members[0]).mutable_archive()->set_left_behind("history 0a");
  return *Of(members[0]).mutable_archive();
}

std::vector<Fault> FaultsOfTheCluster() {
  return {
      {[](auto& m) { Silence(m[2], "Connection refused"); }, "last_quorum no_answer:3",
       "Node 3 at meta-3:28004 does not answer: Connection refused."},
      {[](auto& m) { Silence(m[0], "timeout"), Silence(m[1], "timeout"); }, "no_quorum no_answer:1 no_answer:2",
       "timeout"},
      {[](auto& m) { Of(m[0]).set_role(pb::ROLE_CANDIDATE), Of(m[1]).set_read(pb::READ_LEADER_UNKNOWN); }, "no_leader",
       "writes wait"},
      {[](auto& m) {
         m.pop_back(), Assign(Of(m[0]).mutable_voters(), {1, 2}), Assign(Of(m[1]).mutable_voters(), {1, 2});
       },
       "two_voters", "either stops all writes"},
      {ConvertOnlyTheLast, "half_migrated", "nodes 1 at meta-1:28004, 2 at meta-2:28004 still run upstream"},
      {[](auto& m) { RunUpstream(m[2]); }, "half_migrated", "node 3 at meta-3:28004 still runs upstream. The conv"},
      {[](auto& m) {
         ConvertOnlyTheLast(m), Of(m[2]).set_space(pb::SPACE_LOW), Of(m[2]).set_shortage("only deletions");
       },
       "half_migrated low_space:3", "short of disk space"},
      {[](auto& m) { ConvertOnlyTheLast(m), m[0].set_runs_upstream(false); }, "half_migrated no_answer:1",
       "not answer"},
      {[](auto& m) { RunUpstream(m[2]), Of(m[0]).set_role(pb::ROLE_CANDIDATE); }, "half_migrated no_leader",
       "writes wait"},
      {[](auto& m) { Assign(Of(m[1]).mutable_unreachable(), {3}); }, "link_down:2",
       "Node 2 cannot reach node 3 at meta-3:28004"},
      {[](auto& m) {
         Silence(m[2], "timeout"), Assign(Of(m[0]).mutable_unreachable(), {3}),
             Assign(Of(m[0]).mutable_asked_by(), {3});
       },
       "last_quorum link_down:1 no_answer:3", "does not answer"},
      {[](auto& m) {
         Of(m[2]).set_cluster(7), Assign(Of(m[2]).mutable_voters(), {3}), Of(m[2]).set_role(pb::ROLE_LEADER);
       },
       "last_quorum other_cluster:3", "Node 3 at meta-3:28004 runs as another cluster"},
      {[](auto& m) {
         m.pop_back(), Assign(Of(m[0]).mutable_voters(), {1, 2}), Of(m[1]).set_cluster(7),
             Assign(Of(m[1]).mutable_voters(), {2, 3, 4});
       },
       "no_quorum other_cluster:2", "Node 2 at meta-2:28004 runs as another cluster"},
      {[](auto& m) {
         Of(m[2]).set_cluster(0), Assign(Of(m[2]).mutable_voters(), {3}), Of(m[2]).set_role(pb::ROLE_LEADER);
       },
       "last_quorum other_cluster:3", "Node 3 at meta-3:28004 runs as another cluster"},
      {[](auto& m) {
         Assign(Of(m[0]).mutable_voters(), {1, 2}), Assign(Of(m[1]).mutable_voters(), {2}),
             Assign(Of(m[2]).mutable_voters(), {2}), Of(m[1]).set_cluster(7), Of(m[2]).set_cluster(7);
       },
       "no_quorum other_cluster:2 other_cluster:3", "Node 3 at meta-3:28004 runs as another cluster"},
      {[](auto& m) {
         m.resize(1), Assign(Of(m[0]).mutable_voters(), {1}), Of(m[0]).set_foreign_leader("node 2 at meta-2:28004");
       },
       "other_cluster:1", "another cluster than node 2 at meta-2:28004"},
      {[](auto& m) { Of(m[1]).set_log_time_ms(Of(m[1]).log_time_ms() + 3'600'000); }, "log_time_ahead",
       "3600 s ahead of every wall clock"},
      {[](auto& m) { Warn(Of(m[1]).add_access_warnings(), "a port is open"); }, "configuration", "Node 2: a port"},
      {[](auto& m) { Warn(Of(m[1]).add_access_warnings(), "no key", true); }, "certificate", "Node 2: no key."},
      {[](auto& m) {
         for (auto& member : m) Of(member).mutable_archive()->set_url("/a");
         for (const int i : {0, 2}) Warn(Of(m[i]).mutable_archive()->add_warnings(), "the archive is away");
       },
       "archive", "Nodes 1, 3: the archive is away."},
      {[](auto& m) { LeaveHistoryBehind(m).set_began_empty(true); }, "archive_predecessor",
       "an earlier one: history 0a."},
      {[](auto& m) { LeaveHistoryBehind(m); }, "archive_ahead", "the archive has: history 0a."},
      {[](auto& m) {
         for (const int i : {0, 1}) Of(m[i]).mutable_archive()->set_url("/a");
         Of(m[1]).mutable_archive()->set_key_id("0a");
       },
       "archives_differ", "/a with key 0a on node 2; /a without a key on node 1; off on node 3."},
      {[](auto& m) { Of(m[2]).set_version("2.0"); }, "versions_differ", "different versions: 1.0, 2.0."},
  };
}

TEST(Findings, AHealthyClusterHasNone) {
  EXPECT_EQ(CodesOf(HealthyCluster()), "");
  EXPECT_EQ(CodesOf({}), "");
}

TEST(Findings, EveryCodeHasAFaultThatYieldsItAndNamesTheRightMember) {
  std::set<std::string_view> seen;
  for (const auto& faults : {FaultsOfMembers(), FaultsOfTheCluster()}) {
    for (const Fault& fault : faults) {
      Members members = HealthyCluster();
      fault.inject(members);
      ASSERT_EQ(CodesOf(members), fault.codes);
      const std::vector<Finding> findings = Diagnose(members).findings;
      EXPECT_TRUE(findings.back().text.contains(fault.text)) << findings.back().text;
      for (const Finding& finding : findings) seen.insert(finding.code.name);
    }
  }
  for (const FindingCode& code : codes::kAll) EXPECT_TRUE(seen.contains(code.name)) << code.name;
}

RC_GTEST_PROP(Findings, AMemberThatIsNotReadyFailsAProbeAndTheCheckAndIsNoSuccessor, ()) {
  Members members = HealthyCluster();
  const auto draw = [](int last) {
    return *rc::gen::resize(100, rc::gen::inRange(0, 8)) == 0 ? *rc::gen::resize(100, rc::gen::inRange(1, last + 1))
                                                              : 0;
  };
  pb::MemberReport& member = Of(members.at(*rc::gen::element(0U, 1U)));
  member.set_membership(static_cast<pb::MembershipState>(draw(2)));
  member.set_stop(static_cast<pb::StopState>(draw(2)));
  member.set_read(static_cast<pb::ReadOutcome>(draw(6)));
  member.set_space(static_cast<pb::Space>(draw(2)));
  member.set_disk(static_cast<pb::Disk>(draw(2)));
  member.set_starting(draw(1) != 0);
  member.set_installing(draw(1) != 0);
  member.set_quarantined(draw(1) != 0);
  member.set_write_hangs(draw(1) != 0);
  if (draw(1) != 0) member.set_file_error("deleted");
  const Abilities abilities = report::AbilitiesOf(member);
  const auto [verdict, findings] = Diagnose(members);
  RC_ASSERT((verdict != pb::VERDICT_SERVING) ==
            (!findings.empty() && findings[0].code.severity == pb::SEVERITY_URGENT));
  RC_ASSERT(abilities.IsReady() == ChecksOf(member).empty());
  if (abilities.IsReady()) return;
  RC_ASSERT(findings.at(0).code.severity >= pb::SEVERITY_WARNING);
  RC_ASSERT(!abilities.CanLeadDespite(Limitation::kDiskSlow));
}

TEST(Verdict, SaysWhatClientsCanDo) {
  const auto verdict_after = [](const std::function<void(Members&)>& fault) {
    Members members = HealthyCluster();
    fault(members);
    return Diagnose(members).verdict;
  };
  EXPECT_EQ(verdict_after([](auto& m) { Of(m[2]).set_disk(pb::DISK_SLOW); }), pb::VERDICT_SERVING);
  EXPECT_EQ(verdict_after([](auto& m) { Silence(m[2], "timeout"); }), pb::VERDICT_AT_RISK);
  EXPECT_EQ(verdict_after([](auto& m) { Of(m[2]).set_space(pb::SPACE_LOW); }), pb::VERDICT_AT_RISK);
  EXPECT_EQ(verdict_after([](auto& m) { Of(m[0]).set_space(pb::SPACE_LOW); }), pb::VERDICT_READS_ONLY);
  EXPECT_EQ(verdict_after([](auto& m) { Silence(m[1], "timeout"), Of(m[2]).set_space(pb::SPACE_CRITICAL); }),
            pb::VERDICT_READS_ONLY);
  EXPECT_EQ(verdict_after([](auto& m) { Silence(m[1], "timeout"), Silence(m[2], "timeout"); }), pb::VERDICT_DOWN);
  EXPECT_EQ(verdict_after([](auto& m) { Silence(m[0], "timeout"); }), pb::VERDICT_DOWN);
  EXPECT_EQ(verdict_after([](auto& m) { m.clear(); }), pb::VERDICT_DOWN);
}

TEST(Findings, EachHasARunbookThatTheNodeServes) {
  for (const FindingCode& code : codes::kAll) {
    const std::string runbook = RunbookOf(code);
    const std::size_t hash = std::min(runbook.find('#'), runbook.size() - 1);
    const auto page = EmbeddedFile("docs/" + runbook.substr(0, runbook.find('#')));
    std::string word = runbook.substr(hash + 1);
    std::erase(word, '`');
    EXPECT_TRUE(page && page->contains(word)) << runbook;
  }
}

TEST(Findings, AnUnreadableReportCountsAsSilence) {
  EXPECT_TRUE(report::AbilitiesOf(MembersOf({{NodeId(1), "a:1", "not JSON"}}).front()).Has(Limitation::kSilent));
}

TEST(Findings, AShortLivedCertificateIsReportedOnlyInTheLastPartOfItsLifetime) {
  const auto codes_with_hours_left = [](std::uint64_t hours) {
    Members members = HealthyCluster();
    const std::uint64_t end = kNowMs / 1000 + hours * 3600;
    pb::Certificate& certificate = ExpireIn(members[1], 0);
    certificate.set_not_after(end);
    certificate.set_not_before(end - std::uint64_t{24} * 3600);
    return CodesOf(members);
  };
  EXPECT_EQ(codes_with_hours_left(7), "");
  EXPECT_EQ(codes_with_hours_left(6), "certificate_expires:2");
  EXPECT_EQ(codes_with_hours_left(2), "certificate_expires_soon:2");
}

TEST(Findings, DisksThatAreEquallySlowAreNoFinding) {
  Members members = HealthyCluster();
  for (pb::Member& member : members) Of(member).set_sync_ms(400);
  EXPECT_EQ(CodesOf(members), "");
}

TEST(Findings, NoLinkCountsAsDownBecauseItsTargetWasDown) {
  Members members = HealthyCluster();
  Assign(Of(members[0]).mutable_unreachable(), {3}), Assign(Of(members[1]).mutable_unreachable(), {3});
  Of(members[2]).set_uptime_ms(1000);
  EXPECT_EQ(CodesOf(members), "");
  Silence(members[2], "Connection refused");
  EXPECT_EQ(CodesOf(members), "last_quorum no_answer:3");
}

TEST(Findings, AReportGivesTheSameFindingsAfterARoundTripThroughJson) {
  for (const auto& faults : {FaultsOfMembers(), FaultsOfTheCluster()}) {
    for (const Fault& fault : faults) {
      Members members = HealthyCluster();
      fault.inject(members);
      Members received;
      for (const pb::Member& member : members)
        ASSERT_TRUE(report::ParseJson(report::ToJson(member), received.emplace_back()));
      EXPECT_EQ(Diagnose(received).findings, Diagnose(members).findings) << fault.codes;
    }
  }
}

}  // namespace
}  // namespace metasrv::server
