#include "server/health/findings.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <set>

#include "server/health/readiness.h"

namespace metasrv::server {
namespace {

using Members = std::vector<HealthReport>;

constexpr std::uint64_t kNowMs = 1'700'000'000'000;

Members HealthyCluster() {
  Members members;
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    HealthReport& member = members.emplace_back();
    member.id = id;
    member.address = "meta-" + std::to_string(id) + ":28004";
    member.version = "1.0";
    member.uptime_ms = 60'000;
    member.role = id == 1 ? RoleName::kLeader : RoleName::kFollower;
    member.term = 4;
    member.voters = {1, 2, 3};
    member.cluster = ClusterId(5);
    member.entries = member.committed = member.applied = 20'000;
    member.sync_ms = 2;
    member.clock_ms = member.log_time_ms = kNowMs;
  }
  return members;
}

// Returns the findings, separated by spaces: "code:node" for one about a node, and "code" for one about the cluster.
std::string CodesOf(const Members& members) {
  std::string codes;
  for (const Finding& finding : Diagnose(members)) {
    EXPECT_FALSE(Advise(finding.remedy, {}).empty()) << finding.text;
    codes.append(codes.empty() ? "" : " ").append(finding.code.name);
    if (finding.node) codes += ":" + std::to_string(*finding.node);
  }
  return codes;
}

void Silence(HealthReport& member, const char* reason) {
  member.contact = Condition::Contact::kSilent;
  member.no_answer_reason = reason;
}

void RunUpstream(HealthReport& member) {
  member = {.id = member.id, .address = member.address, .runs_upstream = true};
  Silence(member, "it still runs upstream");
}

// Nodes 1 and 2 still run upstream. Node 3 is converted and waits for a leader, with a port that upstream's
// configuration leaves unsecured.
void ConvertOnlyTheLast(Members& members) {
  RunUpstream(members[0]);
  RunUpstream(members[1]);
  members[2].starting = true;
  members[2].read = ReadOutcome::kLeaderUnknown;
  members[2].access_warnings.push_back({"a port is open", "Close it."});
}

void ExpireIn(HealthReport& member, std::uint64_t days) {
  member.certificates = {{"node.crt", "`raft_tls_cert`", kNowMs / 1000 + days * 24 * 3600, "a date"}};
}

struct Fault {
  std::function<void(Members&)> inject;
  std::string codes;  // the expected result of CodesOf
  std::string text;   // a substring of the last finding's text
};

std::vector<Fault> FaultsOfMembers() {
  return {
      {[](auto& m) { m[2].membership_state = MembershipState::kWaiting, m[2].waiting = "run confirm-move"; },
       "last_quorum not_member:3", "does not count as a member"},
      {[](auto& m) { m[1].space = SpaceLevel::kLow, m[1].shortage = "only deletions"; }, "low_space:2",
       "Node 2 is short of disk space."},
      {[](auto& m) {
         m[0].access_settings.options["TLS"] = "off";
         m[1].access_settings.options["TLS"] = "required";
       },
       "access_differs", "TLS is off on node 1 and required on node 2."},
      {[](auto& m) { m[1].disk = DiskLevel::kSlow; }, "disk_slow:2", "Node 2's disk is slow"},
      {[](auto& m) { m[0].sync_ms = 400; }, "disk_slow:1", "an fsync takes 400 ms"},
      {[](auto& m) { m[1].disk = DiskLevel::kStalled; }, "last_quorum disk_stalled:2",
       "has not completed a write for ten seconds"},
      {[](auto& m) { m[1].reached_limits = {0}; }, "at_limit:2", "has reached its limit of connections"},
      {[](auto& m) { m[1].reached_limits = {3}; }, "busy:2", "has asked clients to try again"},
      {[](auto& m) { m[2].quarantined = true; }, "quarantined:3", "until a snapshot replaces it"},
      {[](auto& m) { m[1].space = SpaceLevel::kCritical, m[1].read = ReadOutcome::kTimedOut; },
       "last_quorum low_space:2", "space"},
      {[](auto& m) { m[0].voters = {1}, m[2].membership_state = MembershipState::kRemoved; }, "removed:3",
       "still runs"},
      {[](auto& m) { m[2].read = ReadOutcome::kUnknown; }, "not_ready:3", "no linearizable read has ended"},
      {[](auto& m) { m[2].stop = StopState::kWaiting; }, "not_ready:3", "the process is stopping"},
      {[](auto& m) { m[2].file_error = "1.wal was deleted"; }, "files_lost:3", "1.wal was deleted"},
      {[](auto& m) { m[2].foreign_join = "other:1"; }, "foreign_join:3", "another cluster than other:1"},
      {[](auto& m) { ExpireIn(m[0], 31), ExpireIn(m[1], 30), ExpireIn(m[2], 8); },
       "certificate_expires:2 certificate_expires:3", "node.crt expires on a date"},
      {[](auto& m) { ExpireIn(m[1], 7), ExpireIn(m[2], 0); }, "certificate_expires_soon:2 certificate_expires_soon:3",
       "expired on"},
      {[](auto& m) { m[2].repairs = 1; }, "repaired:3", "corrupt data within 24 hours"},
      {[](auto& m) { m[2].repairs = 2; }, "repeated_corruption:3", "2 times"},
      {[](auto& m) { m[2].disputes = 1; }, "states_differ:3", "no majority agreed"},
      {[](auto& m) { m[2].applied = 3'000; }, "far_behind:3", "Node 3 is 17000 entries behind."},
      {[](auto& m) { m[2].applied = 0, m[2].installing = true; }, "last_quorum not_ready:3 installing:3",
       "installing a snapshot"},
      {[](auto& m) { m[2].applied -= 7, m[2].read = ReadOutcome::kTimedOut; }, "no_reads:3 unapplied:3", "7 committed"},
      {[](auto& m) { m[0].clock_ms += 61'000; }, "clocks_differ:1", "is 61 s ahead of that of node 3"},
      {[](auto& m) { m[1].clock_ms -= 61'000; }, "clocks_differ:2", "61 s behind"},
  };
}

// Makes the archive hold a history that the cluster does not continue. Returns the report of the archive's writer.
HealthReport& LeaveHistoryBehind(Members& members) {
  for (HealthReport& member : members) member.archive_url = "/a";
  members[0].left_behind = "history 0a";
  return members[0];
}

std::vector<Fault> FaultsOfTheCluster() {
  return {
      {[](auto& m) { Silence(m[2], "Connection refused"); }, "last_quorum no_answer:3",
       "Node 3 at meta-3:28004 does not answer: Connection refused."},
      {[](auto& m) { Silence(m[0], "timeout"), Silence(m[1], "timeout"); }, "no_quorum no_answer:1 no_answer:2",
       "timeout"},
      {[](auto& m) { m[0].role = RoleName::kCandidate, m[1].read = ReadOutcome::kLeaderUnknown; }, "no_leader",
       "writes wait"},
      {[](auto& m) {
         m.pop_back(), m[0].voters = m[1].voters = {1, 2};
       },
       "two_voters", "either stops all writes"},
      {ConvertOnlyTheLast, "half_migrated", "nodes 1 at meta-1:28004, 2 at meta-2:28004 still run upstream"},
      {[](auto& m) { RunUpstream(m[2]); }, "half_migrated", "node 3 at meta-3:28004 still runs upstream. The conv"},
      {[](auto& m) { ConvertOnlyTheLast(m), m[2].space = SpaceLevel::kLow, m[2].shortage = "only deletions"; },
       "half_migrated low_space:3", "short of disk space"},
      {[](auto& m) { ConvertOnlyTheLast(m), m[0].runs_upstream = false; }, "half_migrated no_answer:1", "not answer"},
      {[](auto& m) { RunUpstream(m[2]), m[0].role = RoleName::kCandidate; }, "half_migrated no_leader", "writes wait"},
      {[](auto& m) { m[1].unreachable = {3}; }, "link_down:2", "Node 2 cannot reach node 3 at meta-3:28004"},
      {[](auto& m) { Silence(m[2], "timeout"), m[0].unreachable = m[0].asked_by = {3}; },
       "last_quorum link_down:1 no_answer:3", "does not answer"},
      {[](auto& m) { m[2].cluster = ClusterId(7), m[2].voters = {3}, m[2].role = RoleName::kLeader; },
       "last_quorum other_cluster:3", "Node 3 at meta-3:28004 runs as another cluster"},
      {[](auto& m) {
         m.pop_back(), m[0].voters = {1, 2}, m[1].cluster = ClusterId(7), m[1].voters = {2, 3, 4};
       },
       "no_quorum other_cluster:2", "Node 2 at meta-2:28004 runs as another cluster"},
      {[](auto& m) { m[2].cluster = ClusterId(), m[2].voters = {3}, m[2].role = RoleName::kLeader; },
       "last_quorum other_cluster:3", "Node 3 at meta-3:28004 runs as another cluster"},
      {[](auto& m) {
         m[0].voters = {1, 2}, m[1].voters = m[2].voters = {2}, m[1].cluster = m[2].cluster = ClusterId(7);
       },
       "no_quorum other_cluster:2 other_cluster:3", "Node 3 at meta-3:28004 runs as another cluster"},
      {[](auto& m) { m.resize(1), m[0].voters = {1}, m[0].foreign_leader = "node 2 at meta-2:28004"; },
       "other_cluster:1", "another cluster than node 2 at meta-2:28004"},
      {[](auto& m) { m[1].log_time_ms += 3'600'000; }, "log_time_ahead", "3600 s ahead of every wall clock"},
      {[](auto& m) {
         m[1].access_warnings.push_back({"a port is open", "Close it."});
       },
       "configuration", "Node 2: a port"},
      {[](auto& m) {
         m[1].access_warnings.push_back({"no key", "Fix it.", true});
       },
       "certificate", "Node 2: no key."},
      {[](auto& m) {
         for (auto& member : m) member.archive_url = "/a";
         m[0].archive_warnings = m[2].archive_warnings = {{"the archive is away", "Repair it."}};
       },
       "archive", "Nodes 1, 3: the archive is away."},
      {[](auto& m) { LeaveHistoryBehind(m).began_empty = true; }, "archive_predecessor", "an earlier one: history 0a."},
      {[](auto& m) { LeaveHistoryBehind(m); }, "archive_ahead", "the archive has: history 0a."},
      {[](auto& m) { m[0].archive_url = m[1].archive_url = "/a", m[1].archive_key_id = "0a"; }, "archives_differ",
       "/a with key 0a on node 2; /a without a key on node 1; off on node 3."},
      {[](auto& m) { m[2].version = "2.0"; }, "versions_differ", "different versions: 1.0, 2.0."},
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
      const std::vector<Finding> findings = Diagnose(members);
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
  HealthReport& member = members.at(*rc::gen::element(0U, 1U));
  member.membership_state = static_cast<MembershipState>(draw(2));
  member.stop = static_cast<StopState>(draw(2));
  member.read = static_cast<ReadOutcome>(draw(6));
  member.space = static_cast<SpaceLevel>(draw(2));
  member.disk = static_cast<DiskLevel>(draw(2));
  for (bool* flag : {&member.starting, &member.installing, &member.quarantined, &member.write_hangs})
    *flag = draw(1) != 0;
  if (draw(1) != 0) member.file_error = "deleted";
  RC_ASSERT(member.abilities().IsReady() == ChecksOf(member).empty());
  if (member.abilities().IsReady()) return;
  RC_ASSERT(Diagnose(members).at(0).code.severity >= Severity::kWarning);
  RC_ASSERT(!member.abilities().CanLeadDespite(Limitation::kDiskSlow));
}

TEST(Findings, AnUnreadableReportCountsAsSilence) {
  EXPECT_TRUE(ReportsOf({{NodeId(1), "a:1", "not JSON"}}).front().abilities().Has(Limitation::kSilent));
}

TEST(Findings, AShortLivedCertificateIsReportedOnlyInTheLastPartOfItsLifetime) {
  const auto codes_with_hours_left = [](std::uint64_t hours) {
    Members members = HealthyCluster();
    const std::uint64_t end = kNowMs / 1000 + hours * 3600;
    members[1].certificates = {{"node.crt", "`raft_tls_cert`", end, "a date", end - std::uint64_t{24} * 3600}};
    return CodesOf(members);
  };
  EXPECT_EQ(codes_with_hours_left(7), "");
  EXPECT_EQ(codes_with_hours_left(6), "certificate_expires:2");
  EXPECT_EQ(codes_with_hours_left(2), "certificate_expires_soon:2");
}

TEST(Findings, DisksThatAreEquallySlowAreNoFinding) {
  Members members = HealthyCluster();
  for (HealthReport& member : members) member.sync_ms = 400;
  EXPECT_EQ(CodesOf(members), "");
}

TEST(Findings, NoLinkCountsAsDownBecauseItsTargetWasDown) {
  Members members = HealthyCluster();
  members[0].unreachable = members[1].unreachable = {3};
  members[2].uptime_ms = 1000;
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
      for (const HealthReport& member : members) {
        node::MemberReport answer{NodeId(member.id), member.address,
                                  member.contact == Condition::Contact::kReported ? ToJson(member).dump() : ""};
        if (!member.no_answer_reason.empty()) answer.report = std::unexpected(member.no_answer_reason);
        answer.runs_upstream = member.runs_upstream;
        received.push_back(ReportOf(answer, ParseAnswer(answer)));
      }
      EXPECT_EQ(Diagnose(received), Diagnose(members)) << fault.codes;
    }
  }
}

}  // namespace
}  // namespace metasrv::server
