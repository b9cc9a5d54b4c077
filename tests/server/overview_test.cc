// Tests the data behind the admin port's status page: call histories, and reports from nodes of any version.
#include "server/health/overview.h"

#include <gtest/gtest.h>

#include <cmath>
#include <nlohmann/json.hpp>

#include "server/health/findings.h"
#include "server/knobs.h"
#include "server/metrics/call_history.h"

namespace metasrv::server {
namespace {

nlohmann::json OverviewOf(NodeId self, const std::vector<node::MemberReport>& members, const std::string& refusal) {
  std::vector<HealthReport> reports;
  reports.reserve(members.size());
  for (const node::MemberReport& member : members) reports.push_back(ReportOf(member, ParseAnswer(member)));
  return nlohmann::json::parse(
      OverviewJson({self, ClusterId(5), members, {{NodeId(3), Duration::Seconds(4)}}, Diagnose(reports)},
                   {.control_refusal = refusal}));
}

TEST(Overview, KeepsAReportAsItIsAndToleratesOneOfAnotherVersion) {
  const std::vector<node::MemberReport> members = {
      {NodeId(1), "a:1", R"({"state":"Leader","voters":[1,2,3],"disk":7,"new":{"x":[1]}})"},
      {NodeId(2), "b:1", ""},
      {NodeId(3), "c:1", std::unexpected("no </script> answer")}};
  const auto json = OverviewOf(NodeId(2), members, "closed");
  EXPECT_EQ(json["self"], 2);
  EXPECT_EQ(json["cluster"], "5");
  EXPECT_EQ(json["members"][2]["silent_ms"], 4000);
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
  const std::string json = OverviewOf(NodeId(1), members, "").dump();
  EXPECT_TRUE(json.contains("different versions: 1.2.934-cpp, 1.2.934-cpp.4-aa, 1.2.934-cpp.4-bb.")) << json;
}

TEST(CallHistory, ReportsTheRateAndTheP99LatencyOfEachStep) {
  CallHistory history;
  history.Add({10, {{1, 10}, {5, 10}, {HUGE_VAL, 10}}}, {}, Duration());
  EXPECT_TRUE(history.steps().empty());
  history.Add({210, {{1, 205}, {5, 210}, {HUGE_VAL, 210}}}, {4, {{1, 0}, {5, 0}, {HUGE_VAL, 4}}}, Duration::Seconds(2));
  ASSERT_EQ(history.steps().size(), 1U);
  EXPECT_DOUBLE_EQ(history.steps()[0].reads.per_second, 100);
  EXPECT_DOUBLE_EQ(history.steps()[0].reads.p99_millis, 5);
  EXPECT_DOUBLE_EQ(history.steps()[0].writes.per_second, 2);
  EXPECT_DOUBLE_EQ(history.steps()[0].writes.p99_millis, 5) << "the last end that is known";
  for (std::size_t i = 0; i < 2 * knobs.history_steps_max; ++i) history.Add({210, {}}, {4, {}}, Duration::Seconds(2));
  EXPECT_EQ(history.steps().size(), knobs.history_steps_max);
  EXPECT_DOUBLE_EQ(history.steps().back().reads.per_second, 0);
}

}  // namespace
}  // namespace metasrv::server
