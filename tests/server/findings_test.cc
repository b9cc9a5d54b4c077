#include "server/health/findings.h"

#include <gtest/gtest.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <set>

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
    member.state = id == 1 ? "Leader" : "Follower";
    member.term = 4;
    member.voters = {1, 2, 3};
    member.cluster = "5";
    member.entries = member.committed = member.applied = 20'000;
    member.disk = "ok";
    member.sync_ms = 2;
    member.clock_ms = member.log_time_ms = kNowMs;
  }
  return members;
}

// "code:node", or "code" for a finding about the cluster.
std::string CodesOf(const Members& members) {
  std::string codes;
  for (const Finding& finding : Diagnose(members)) {
    EXPECT_FALSE(finding.remedy.empty()) << finding.text;
    codes.append(codes.empty() ? "" : " ").append(finding.code.name);
    if (finding.node) codes += ":" + std::to_string(*finding.node);
  }
  return codes;
}

struct Fault {
  std::function<void(Members&)> inject;
  std::string codes;
  std::string text;  // a part of the last finding
};

std::vector<Fault> FaultsOfMembers() {
  return {
      {[](auto& m) { m[2].waiting = "run confirm-move"; }, "last_quorum not_member:3", "does not count as a member"},
      {[](auto& m) { m[1].shortage = "only deletions"; }, "low_space:2", "Node 2 is short of disk space."},
      {[](auto& m) { m[1].disk = "slow"; }, "disk_slow:2", "Node 2's disk is slow"},
      {[](auto& m) { m[0].sync_ms = 400; }, "disk_slow:1", "an fsync takes 400 ms"},
      {[](auto& m) { m[1].disk = "stalled"; }, "disk_stalled:2", "has not completed a write for ten seconds"},
      {[](auto& m) { m[2].quarantined = true; }, "quarantined:3", "until a snapshot replaces it"},
      {[](auto& m) { m[2].repairs = 1; }, "repaired:3", "corrupt data within 24 hours"},
      {[](auto& m) { m[2].repairs = 2; }, "repeated_corruption:3", "2 times"},
      {[](auto& m) { m[2].disputes = 1; }, "states_differ:3", "no majority agreed"},
      {[](auto& m) { m[2].applied = 3'000; }, "far_behind:3", "Node 3 is 17000 entries behind."},
      {[](auto& m) { m[2].applied = 0, m[2].installing = true; }, "installing:3", "installing a snapshot"},
      {[](auto& m) { m[2].applied -= 7, m[2].read_error = "timeout"; }, "no_reads:3 unapplied:3", "7 committed"},
      {[](auto& m) { m[0].clock_ms += 61'000; }, "clocks_differ:1", "is 61 s ahead of that of node 3"},
      {[](auto& m) { m[1].clock_ms -= 61'000; }, "clocks_differ:2", "61 s behind"},
      {[](auto& m) { m[2].is_known = false; }, "versions_differ:3", "runs an earlier version"},
  };
}

// Returns the report of the archive's writer.
HealthReport& LeaveHistoryBehind(Members& members) {
  for (HealthReport& member : members) member.archive_url = "/a";
  members[0].left_behind = "history 0a";
  return members[0];
}

std::vector<Fault> FaultsOfTheCluster() {
  return {
      {[](auto& m) { m[2].silence = "Connection refused"; }, "last_quorum no_answer:3",
       "Node 3 at meta-3:28004 does not answer: Connection refused."},
      {[](auto& m) { m[0].silence = m[1].silence = "timeout"; }, "no_quorum no_answer:1 no_answer:2", "timeout"},
      {[](auto& m) { m[0].state = "Candidate", m[1].read_error = "no leader"; }, "no_leader", "writes wait"},
      {[](auto& m) {
         m.pop_back(), m[0].voters = m[1].voters = {1, 2};
       },
       "two_voters", "either stops all writes"},
      {[](auto& m) { m[1].unreachable = {3}; }, "link_down:2", "Node 2 cannot reach node 3 at meta-3:28004"},
      {[](auto& m) { m[2].silence = "timeout", m[0].unreachable = m[0].asked_by = {3}; },
       "last_quorum link_down:1 no_answer:3", "does not answer"},
      {[](auto& m) { m[2].cluster = "7", m[2].voters = {3}, m[2].state = "Leader"; }, "last_quorum other_cluster:3",
       "Node 3 at meta-3:28004 runs as another cluster"},
      {[](auto& m) { m.resize(1), m[0].voters = {1}, m[0].rival = "node 2 at meta-2:28004"; }, "other_cluster:1",
       "another cluster than node 2 at meta-2:28004"},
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
  members[2].silence = "Connection refused";
  EXPECT_EQ(CodesOf(members), "last_quorum no_answer:3");
}

TEST(Findings, AReportGivesTheSameFindingsAfterItsWayToAnotherMember) {
  for (const auto& faults : {FaultsOfMembers(), FaultsOfTheCluster()}) {
    for (const Fault& fault : faults) {
      Members members = HealthyCluster();
      fault.inject(members);
      Members received;
      for (const HealthReport& member : members) {
        node::MemberReport answer{NodeId(member.id), member.address, member.is_known ? ToJson(member).dump() : ""};
        if (!member.silence.empty()) answer.report = std::unexpected(member.silence);
        received.push_back(ReportOf(answer, ParseAnswer(answer)));
      }
      EXPECT_EQ(Diagnose(received), Diagnose(members)) << fault.codes;
    }
  }
}

}  // namespace
}  // namespace metasrv::server
