// Tests the data behind the admin port's status page: call histories, and reports from nodes of any version.
#include "server/health/overview.h"

#include <gtest/gtest.h>

#include <cmath>
#include <nlohmann/json.hpp>

#include "report/json.h"
#include "server/admin/diagnostics.h"
#include "server/health/findings.h"
#include "server/health/poller.h"
#include "server/knobs.h"
#include "server/metrics/call_history.h"

namespace metasrv::server {
namespace {

nlohmann::json OverviewOf(NodeId self, const std::vector<node::MemberAnswer>& answers, const std::string& refusal) {
  const report::Members members = MembersOf(answers);
  return nlohmann::json::parse(report::ToJson(
      server::OverviewOf({self, ClusterId(5), members, {{NodeId(3), Duration::Seconds(4)}}, Diagnose(members)},
                         {.control_refusal = refusal})));
}

TEST(Overview, ToleratesAReportOfAnotherVersion) {
  const std::vector<node::MemberAnswer> members = {
      {NodeId(1), "a:1", R"({"state":"Leader","voters":[1,2,3],"stop":"later","term":"x","new":{"x":[1]}})"},
      {NodeId(2), "b:1", ""},
      {NodeId(3), "c:1", std::unexpected("no </script> answer")}};
  const auto json = OverviewOf(NodeId(2), members, "closed");
  EXPECT_EQ(json["self"], 2);
  EXPECT_EQ(json["cluster"], "5");
  EXPECT_EQ(json["members"][2]["silent_ms"], 4000);
  EXPECT_EQ(json["orders_refused"], "closed");
  EXPECT_EQ(json["members"][0]["report"]["stop"], "stopping") << "unknown is never healthy";
  EXPECT_TRUE(json["members"][1]["report"].is_null());
  EXPECT_EQ(json["members"][2]["silence"], "no </script> answer");
  EXPECT_EQ(json["findings"].size(), 4U);
  EXPECT_EQ(json["findings"][0]["urgent"], true);
}

TEST(Overview, FindsDifferentVersionsByReleaseAndByRevision) {
  const std::vector<node::MemberAnswer> members = {
      {NodeId(1), "a:1", R"({"state":"Leader","version":"1.2.934-cpp"})"},
      {NodeId(2), "b:1", R"({"state":"Follower","version":"1.2.934-cpp.4","revision":"aa"})"},
      {NodeId(3), "c:1", R"({"state":"Follower","version":"1.2.934-cpp.4","revision":"bb"})"}};
  const std::string json = OverviewOf(NodeId(1), members, "").dump();
  EXPECT_TRUE(json.contains("different versions: 1.2.934-cpp, 1.2.934-cpp.4-aa, 1.2.934-cpp.4-bb.")) << json;
}

// The text is what release 6 has sent in a poll, with shorter values.
TEST(Overview, AReportKeepsItsReleasedJson) {
  const auto released =
      nlohmann::json::parse(R"({"version":"6","revision":"a","uptime_ms":1,"state":"Follower","term":2,
      "voters":[0,1],"cluster":"18446744073709551615","rival":"r","waiting":"w","enrolment":1,"foreign_join":"","starting":true,
      "read":6,"entries":3,"committed":4,"applied":5,"installing":false,"stop":"waiting","unreachable":[1],"asked_by":[],
      "reached_limits":[2],"directory":"d","disk":"stalled","sync_ms":6,"write_hangs":true,"space":2,"file_error":"","shortage":"s",
      "quarantined":true,"disputes":7,"repairs":8,"clock_ms":9,"log_time_ms":10,"access_options":{"`a`":"b"},"logins":{"q\"":"c"},
      "access_warnings":[{"text":"t","remedy":"r","is_fault":true}],"password_digests":{"q":"0"},
      "certificates":[{"file":"f","setting":"s","not_after":11,"date":"d"}],
      "archive":{"url":"/a","key_id":"k","left_behind":"h","restore_command":"c","began_empty":true}})");
  pb::MemberReport report;
  ASSERT_TRUE(report::ParseJson(released.dump(), report));
  for (const nlohmann::json& change : nlohmann::json::diff(released, nlohmann::json::parse(report::ToJson(report))))
    EXPECT_EQ(change["op"], "add") << change;
}

TEST(BugReport, HasNoLoginAndNoQueryOfAUrl) {
  EXPECT_EQ(WithoutSecretsInUrls(R"("via http://me:pa/ss@proxy:1 to s3://b/p?token=x","file:///a")"),
            R"("via http://***@proxy:1 to s3://b/p?***","file:///a")");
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
