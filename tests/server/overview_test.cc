// What the page of the admin port is told: findings, histories of calls, and reports of nodes of any version.
#include "server/health/overview.h"

#include <gtest/gtest.h>

#include <cmath>
#include <nlohmann/json.hpp>

#include "server/health/findings.h"
#include "server/knobs.h"
#include "server/metrics/call_history.h"

namespace metasrv::server {
namespace {

std::vector<MemberView> HealthyCluster() {
  std::vector<MemberView> members;
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    MemberView member;
    member.id = id;
    member.address = "meta-" + std::to_string(id) + ":28004";
    member.version = "1.0";
    member.state = id == 1 ? "Leader" : "Follower";
    member.term = 4;
    member.voters = {1, 2, 3};
    member.cluster = "5";
    member.entries = member.applied = 20'000;
    member.disk = "ok";
    members.push_back(member);
  }
  return members;
}

std::string TextsOf(const std::vector<MemberView>& members) {
  std::string texts;
  for (const Finding& finding : FindTroubles(members)) {
    EXPECT_FALSE(finding.remedy.empty()) << finding.text;
    texts += (finding.is_urgent ? "! " : "- ") + finding.text + "\n";
  }
  return texts;
}

TEST(Findings, AMemberThatWaitsIsNamedWithItsReasonAndIsNoVoterThatAnswers) {
  std::vector<MemberView> members = HealthyCluster();
  members[2].waiting = "run confirm-move";
  EXPECT_EQ(TextsOf(members),
            "! Only 2 of 3 voters answer: the next failure stops all writes.\n"
            "! Node 3 does not count as a member yet.\n");
  EXPECT_EQ(FindTroubles(members).back().remedy, "run confirm-move");
}

TEST(Findings, AHealthyClusterHasNone) {
  EXPECT_EQ(TextsOf(HealthyCluster()), "");
  EXPECT_EQ(TextsOf({}), "");
}

TEST(Findings, EachTroubleHasItsSentence) {
  struct Case {
    std::function<void(std::vector<MemberView>&)> trouble;
    std::string texts;
  };
  const Case cases[] = {
      {[](auto& m) { m[2].silence = "Connection refused"; },
       "! Only 2 of 3 voters answer: the next failure stops all writes.\n"
       "- Node 3 at meta-3:28004 does not answer: Connection refused.\n"},
      {[](auto& m) { m[0].silence = m[1].silence = "timeout"; },
       "! Only 1 of 3 voters answer: nothing can be written.\n"
       "- Node 1 at meta-1:28004 does not answer: timeout.\n"
       "- Node 2 at meta-2:28004 does not answer: timeout.\n"},
      {[](auto& m) { m[0].state = "Candidate"; }, "! No node leads at the moment: writes wait.\n"},
      {[](auto& m) { m[1].shortage = "this node accepts only deletions"; }, "! Node 2 is short of disk space.\n"},
      {[](auto& m) { m[1].disk = "slow"; }, "- Node 2's disk is slow.\n"},
      {[](auto& m) { m[1].disk = "stalled"; }, "! Node 2's disk has not completed a write for ten seconds.\n"},
      {[](auto& m) { m[2].quarantined = true; },
       "- Node 3 has found its state to be wrong, and takes that of another node.\n"},
      {[](auto& m) { m[2].disputes = 1; }, "! The voters' states differed, and no majority agreed.\n"},
      {[](auto& m) { m[2].applied = 3'000; }, "- Node 3 is 17000 entries behind.\n"},
      {[](auto& m) {
         m[0].clock_ms = 1'700'000'001'000;
         m[1].clock_ms = 1'700'000'000'000;
         m[2].clock_ms = 1'700'000'061'000;
       },
       "- Node 3's clock is 61 s ahead of that of node 2: keys with a time to live end early there.\n"},
      {[](auto& m) {
         m[0].archive_warnings = m[2].archive_warnings = {{"the archive is away", "Repair it."}};
       },
       "- Nodes 1, 3: the archive is away.\n"},
      {[](auto& m) { m[0].archive_url = m[1].archive_url = "/a"; },
       "- The members' archives differ: /a without a key on nodes 1, 2; off on node 3.\n"},
      {[](auto& m) {
         for (auto& member : m) member.archive_url = "/a";
         m[1].archive_key_id = "0a";
       },
       "- The members' archives differ: /a with key 0a on node 2; /a without a key on nodes 1, 3.\n"},
      {[](auto& m) { m[2].version = "2.0"; }, "- The nodes run different versions: 1.0, 2.0.\n"},
      {[](auto& m) { m[2].is_known = false; }, "- Node 3 runs an earlier version, which does not tell how it is.\n"},
      {[](auto& m) {
         m.pop_back();
         for (auto& member : m) member.voters = {1, 2};
       },
       "- With two voters, the failure of either stops all writes.\n"},
  };
  for (const Case& one : cases) {
    std::vector<MemberView> members = HealthyCluster();
    one.trouble(members);
    EXPECT_EQ(TextsOf(members), one.texts);
  }
}

TEST(Findings, AMemberThatRunsAsAnotherClusterIsNamedAndDoesNotCount) {
  std::vector<MemberView> members = HealthyCluster();
  members[0].cluster = "7";
  members[0].voters = {1};
  members[0].term = 9;
  members[0].entries = 90'000;
  members[1].state = "Leader";
  const std::string stray =
      "! Node 1 at meta-1:28004 runs as another cluster: it does not have this one's data, and has no vote here.\n";
  EXPECT_EQ(TextsOf(members), "! Only 2 of 3 voters answer: the next failure stops all writes.\n" + stray);
  members[1].silence = "timeout";
  members[2].state = "Candidate";
  EXPECT_EQ(TextsOf(members), "! Only 1 of 3 voters answer: nothing can be written.\n" + stray +
                                  "- Node 2 at meta-2:28004 does not answer: timeout.\n");
}

TEST(Findings, AMemberThatIsAloneInAnotherClusterNamesWhoMissesIt) {
  std::vector<MemberView> members = HealthyCluster();
  members.resize(1);
  members[0].voters = {1};
  members[0].rival = "node 2 at meta-2:28004";
  EXPECT_EQ(TextsOf(members),
            "! Node 1 runs as another cluster than node 2 at meta-2:28004, which has it as a member.\n");
}

TEST(Findings, AMemberThatTakesOverTheWholeStateIsNotCalledSlow) {
  std::vector<MemberView> members = HealthyCluster();
  members[2].applied = 0;
  members[2].installing = true;
  EXPECT_EQ(TextsOf(members), "");
}

TEST(Overview, KeepsAReportAsItIsAndToleratesOneOfAnotherVersion) {
  const std::vector<node::MemberReport> members = {
      {NodeId(1), "a:1", R"({"state":"Leader","voters":[1,2,3],"disk":7,"new":{"x":[1]}})"},
      {NodeId(2), "b:1", ""},
      {NodeId(3), "c:1", std::unexpected("no </script> answer")}};
  const auto json = nlohmann::json::parse(OverviewJson(NodeId(2), members, "closed"));
  EXPECT_EQ(json["self"], 2);
  EXPECT_EQ(json["orders_refused"], "closed");
  EXPECT_EQ(json["members"][0]["report"]["new"]["x"][0], 1);
  EXPECT_TRUE(json["members"][1]["report"].is_null());
  EXPECT_EQ(json["members"][2]["silence"], "no </script> answer");
  EXPECT_EQ(json["findings"].size(), 3U);
  EXPECT_EQ(json["findings"][0]["urgent"], true);
}

TEST(Overview, FindsDifferentVersionsByReleaseAndByRevision) {
  const std::vector<node::MemberReport> members = {
      {NodeId(1), "a:1", R"({"state":"Leader","version":"1.2.934-cpp"})"},
      {NodeId(2), "b:1", R"({"state":"Follower","version":"1.2.934-cpp.4","revision":"aa"})"},
      {NodeId(3), "c:1", R"({"state":"Follower","version":"1.2.934-cpp.4","revision":"bb"})"}};
  const std::string json = OverviewJson(NodeId(1), members, "");
  EXPECT_TRUE(json.contains("different versions: 1.2.934-cpp, 1.2.934-cpp.4-aa, 1.2.934-cpp.4-bb.")) << json;
}

TEST(CallHistory, TellsRatesAndTheSlowestOfAHundredCallsOfEachStep) {
  CallHistory history;
  history.Add({10, {{1, 10}, {5, 10}, {HUGE_VAL, 10}}}, {}, Duration());
  EXPECT_TRUE(history.steps().empty());
  history.Add({210, {{1, 205}, {5, 210}, {HUGE_VAL, 210}}}, {4, {{1, 0}, {5, 0}, {HUGE_VAL, 4}}}, Duration::Seconds(2));
  ASSERT_EQ(history.steps().size(), 1U);
  EXPECT_DOUBLE_EQ(history.steps()[0].reads.per_second, 100);
  EXPECT_DOUBLE_EQ(history.steps()[0].reads.slow_millis, 5);
  EXPECT_DOUBLE_EQ(history.steps()[0].writes.per_second, 2);
  EXPECT_DOUBLE_EQ(history.steps()[0].writes.slow_millis, 5) << "the last end that is known";
  for (std::size_t i = 0; i < 2 * knobs.history_steps_max; ++i) history.Add({210, {}}, {4, {}}, Duration::Seconds(2));
  EXPECT_EQ(history.steps().size(), knobs.history_steps_max);
  EXPECT_DOUBLE_EQ(history.steps().back().reads.per_second, 0);
}

}  // namespace
}  // namespace metasrv::server
