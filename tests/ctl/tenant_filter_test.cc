// Tests the tenant filter against metactl.md §6.7.

#include "ctl/offline/tenant/filter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "tests/ctl/tool_backends.h"

namespace metasrv::ctl {
namespace {

using ::testing::HasSubstr;
using Lines = std::vector<std::string>;

// The record values of the specification's examples, by the names that it gives them.
const std::map<std::string, std::string> kValues = {
    {"-", "[]"},
    {"label", "[1]"},
    {"B1", "[10,1,101,160,6,182,1,168,6,24]"},
    {"B2",
     "[8,101,16,1,26,23,50,48,50,52,45,48,49,45,48,49,32,48,48,58,48,48,58,48,48,32,85,84,67,160,6,182,1,168,6,24]"},
    {"B3", "[10,2,114,49,18,19,18,10,10,6,112,117,98,108,105,99,16,1,160,6,182,1,168,6,24,160,6,182,1,168,6,24]"},
    {"B4", "[10,2,114,49,18,16,18,7,10,3,100,101,118,16,1,160,6,182,1,168,6,24,160,6,182,1,168,6,24]"},
    {"B5",
     "[10,2,114,49,18,28,18,7,10,3,97,45,98,16,1,18,10,10,6,112,117,98,108,105,99,16,1,160,6,182,1,168,6,24,160,6,182,"
     "1,168,"
     "6,24]"},
    {"B6",
     "[10,2,114,49,18,48,10,39,10,28,50,19,10,7,100,101,102,97,117,108,116,16,129,128,128,128,128,128,128,128,64,160,6,"
     "182,1,"
     "168,6,24,16,4,160,6,182,1,168,6,24,160,6,182,1,168,6,24,160,6,182,1,168,6,24]"},
    {"B7",
     "[10,2,117,49,18,1,37,26,9,10,0,160,6,182,1,168,6,24,34,45,10,27,10,13,82,4,10,2,115,49,160,6,182,1,168,6,24,16,"
     "128,128,"
     "128,16,160,6,182,1,168,6,24,18,7,10,3,100,101,118,16,1,160,6,182,1,168,6,24,42,7,160,6,182,1,168,6,24,50,7,160,6,"
     "182,1,"
     "168,6,24,160,6,182,1,168,6,24]"},
    {"B8", "[15,1,0,0,40,181,47,253,0,88,89,0,0,10,2,101,102,160,6,182,1,168,6,24]"},
};

std::string ValueOf(const std::string& name) {
  if (const auto known = kValues.find(name); known != kValues.end()) return known->second;
  std::string bytes;
  for (const char digit : name) bytes += (bytes.empty() ? "[" : ",") + std::to_string(static_cast<int>(digit));
  return bytes + "]";
}

// Expands a shorthand into a backup line. "key = value" is a record, "key ~ value" is a record that expires, and "X
// key" is an entry of the expiry index. Text that starts with '[' is returned unchanged.
std::string LineOf(const std::string& text) {
  if (text.starts_with('[')) return text;
  if (text.starts_with("X ")) {
    return R"(["state_machine/0",{"Expire":{"key":{"time_ms":1000,"seq":1},"value":{"seq":1,"key":")" + text.substr(2) +
           R"("}}}])";
  }
  const std::size_t equals = std::min(text.find(" = "), text.find(" ~ "));
  const std::string meta = text.contains(" ~ ") ? R"({"expire_at":1700000060000})" : "null";
  return R"(["state_machine/0",{"GenericKV":{"key":")" + text.substr(0, equals) + R"(","value":{"seq":1,"meta":)" +
         meta + R"(,"data":)" + ValueOf(text.substr(equals + 3)) + "}}}]";
}

struct Outcome {
  std::string error;  // the first problem that the filter reported
  std::string kept;   // the numbers of the kept lines, separated by spaces
  std::size_t orphans = 0;
  std::string summary;
};

// A SpillTable with so little memory that it spills to its temporary state within the first few lines.
struct SmallTable {
  ToolBackends tool;
  SpillTable rows{[this] { return restore::TempState::Create(tool.stores, "/", {}); }, 500};
};

Outcome Filter(const Lines& lines, const TenantFilterOptions& options) {
  SmallTable table;
  TenantFilter filter(options, table.rows);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (const auto added = filter.Add({i + 1, backup::LineParser().Parse(LineOf(lines[i]))}); !added)
      return {.error = added.error()};
  }
  filter.Finish();
  Outcome outcome{.summary = filter.Summary(filter.log_lines())};
  EXPECT_FALSE(table.rows.failure());
  outcome.error = filter.problems().At(0);
  for (std::size_t i = 1; i <= lines.size(); ++i) {
    if (filter.Keeps(i)) outcome.kept += (outcome.kept.empty() ? "" : " ") + std::to_string(i);
  }
  filter.notes().ForEach([&](std::uint64_t, std::string_view note) {
    outcome.orphans += note.starts_with("filter-tenant: drop snapshot orphan at line ") ? 1 : 0;
  });
  return outcome;
}

const Lines kDatabase = {"__fd_database/ta/d = 11", "__fd_database_by_id/11 = -", "__fd_database_id_to_name/11 = -"};
const Lines kTable = {"__fd_table_by_id/101 = -", "__fd_table_id_to_name/101 = -"};

Lines operator+(Lines a, const Lines& b) {
  a.insert(a.end(), b.begin(), b.end());
  return a;
}

TEST(TenantFilter, DecidesAsInTheExamples) {
  const struct {
    int number;
    Lines lines;
    std::string kept;
    std::string error = {};
    std::size_t orphans = 0;
    std::string tenant = "ta";
  } cases[] = {
      {1, {"__fd_database/ta/d = 11"}, "", "required key not found: __fd_database_by_id/11"},
      {2, {"__fd_database/tb/d = 22"}, ""},
      {3, {"__other/101 = -"}, "", "did not mark all state machine entries: line 1: __other/101"},
      {4, {"X __fd_database/ta/d"}, "", "did not mark all state machine entries: line 1: expire:__fd_database/ta/d"},
      {5, {"__fd_table/11/t1 = 101", "__fd_table_by_id/101 = -"}, "", "", 1},
      {6,
       {"__fd_table/11/t1 = 101", "__fd_database_by_id/11 = -"},
       "",
       "line 1: __fd_table/11/t1; line 2: __fd_database_by_id/11"},
      {7,
       kDatabase + Lines{"__fd_table/11/t1 = 101"} + kTable +
           Lines{"__fd_index_by_id/201 = B2", "__fd_index_id_to_name/201 = -", "__fd_table_lvt/101 = -"},
       "1 2 3 4 5 6 7 8 9"},
      {8, {"__fd_index_by_id/201 = B2", "__fd_index_id_to_name/201 = -"}, "", "", 1},
      {9,
       {"__fd_table_by_id/101 = -", "__fd_table_lvt/101 = -"},
       "",
       "line 1: __fd_table_by_id/101; line 2: __fd_table_lvt/101"},
      {10, {"__fd_roles/ta/r1 = B3"}, "1"},
      {11, {"__fd_roles/ta/r1 = B4"}, "", "required key not found: __fd_roles/ta/dev"},
      {12, {"__fd_roles/ta/r1 = B5", "__fd_roles/ta/a%2db = B3"}, "1 2"},
      {13, {"__fd_settings/a%2db/x = -", "__fd_settings/tb/x = -"}, "1", "", 0, "a-b"},
      {14, {"__fd_roles/ta/r1 = B6"}, "1"},
      {15,
       {"_txn_id/8f = -", "__fd_queries_queue/queue/w/c/seq_generator = -", "__fd_id_gen/table_id = -",
        "ta/history_log_clean/x = 5", "tb/history_log_clean/x = 5", "__fd_warehouses/v1/ta/w1 = -",
        "__fd_clusters_v6/tb/online_nodes/n = -"},
       "3 4 6"},
      {16,
       Lines{"__fd_index/ta/i = 201", "__fd_index/tb/i = 201", "__fd_index_by_id/201 = B2",
             "__fd_index_id_to_name/201 = -"} +
           kTable,
       "", "line 3: __fd_index_by_id/201 belongs to two tenants"},
      {17, {R"(["state_machine/0",{"NodeId":1}])"}, "", "line 1: NodeId belongs to the log"},
      {18, {"__fd_id_gen/x = -", "__fd_id_gen/x = -"}, "", "duplicate key __fd_id_gen/x in lines 1 and 2"},
      {19,
       kDatabase + Lines{"__fd_table_id_list/11/t1 = B8"} + kTable +
           Lines{"__fd_table_by_id/102 = -", "__fd_table_id_to_name/102 = -"},
       "1 2 3 4 5 6 7 8"},
      {20,
       {"__fd_users/ta/%27u1%27%40%27%25%27 = B7", "__fd_sequence/ta/s1 = -"},
       "",
       "required key not found: __fd_roles/ta/dev"},
      {21, {"__fd_table_id_list/11/t1 = B1", "__fd_table_by_id/101 = -"}, "", "", 1},
      {22, {"__fd_dictionaries/ta/11/d = 7", "__fd_dictionary_by_id/7 = -"}, "1 2"},
      {23, {"__fd_workloads/tb/workload_groups/g = -"}, ""},
  };
  for (const auto& example : cases) {
    SCOPED_TRACE(example.number);
    const Outcome outcome = Filter(example.lines, {.tenant = example.tenant});
    EXPECT_EQ(example.error.empty(), outcome.error.empty()) << outcome.error;
    EXPECT_THAT(outcome.error, HasSubstr(example.error));
    if (example.error.empty()) {
      EXPECT_EQ(example.kept, outcome.kept);
    }
    EXPECT_EQ(example.orphans, outcome.orphans);
  }
}

TEST(TenantFilter, TheCompleteRunOfTheSpecificationKeepsItsLines) {
  const Lines lines = {R"(["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}])",
                       R"(["raft_log",{"NodeId":1}])",
                       R"(["raft_log",{"Vote":null}])",
                       "[]",
                       R"(["state_machine/0",{"Sequences":{"key":"generic-kv","value":9}}])",
                       "X __fd_token/tb/x",
                       "__fd_database/ta/d = 11",
                       "__fd_database/tb/d = 22",
                       "__fd_database_by_id/11 = -",
                       "__fd_database_id_to_name/11 = -",
                       "__fd_id_gen/database_id = -",
                       "__fd_token/tb/x = -"};
  SmallTable table;
  TenantFilter filter({.tenant = "ta"}, table.rows);
  std::string kept;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const bool is_blank = lines[i] == "[]";
    ASSERT_TRUE(is_blank || filter.Add({i + 1, backup::LineParser().Parse(LineOf(lines[i]))}).has_value());
  }
  filter.Finish();
  for (std::size_t i = 1; i <= lines.size(); ++i) kept += filter.Keeps(i) ? std::to_string(i) + " " : "";
  EXPECT_EQ("5 7 9 10 11 ", kept);
  EXPECT_THAT(filter.headers(), ::testing::ElementsAre(1));
  EXPECT_EQ("filter-tenant: total=11, header=1, raft_log_skipped=2, state_machine=8, kept=5, dropped=3",
            filter.Summary(filter.log_lines()));
}

TEST(TenantFilter, RecordsOfNoTenantCanBeKeptOrDropped) {
  const Lines lines = {"label/7 = 1", "__fd_settings/ta/x = -"};
  EXPECT_EQ("1 2", Filter(lines, {.tenant = "ta", .unmarked = Unmarked::kKeep}).kept);
  EXPECT_EQ("2", Filter(lines, {.tenant = "ta", .unmarked = Unmarked::kDrop}).kept);
  EXPECT_EQ("1", Filter({"__fd_roles/ta/r1 = B4"}, {.tenant = "ta", .missing = Missing::kWarn}).kept);
}

TEST(TenantFilter, LeasesGeneratorsAndLabelsNeedNoFlagUnderAnyName) {
  const std::pair<std::string, bool> records[] = {
      {"__fd_segment_claim/ta/101/000 ~ -", true},
      {"__fd_segment_claim/tb/202/001 ~ -", false},
      {"__fd_segment_claim_seq = 2", true},
      {"ta/history_log_transform/query_history/heartbeat ~ -", true},
      {"tb/history_log_transform/query_history/heartbeat ~ -", false},
      {"load-1 ~ label", true},
      {"daily/1 ~ label", true},
      {"__fd_never_seen/ta/1 ~ -", true},
      {"__fd_never_seen/tb/1 ~ label", false},
      {"__fd_never_seen ~ -", false},
      {"app/leader ~ -", false},
      {"__fd_never_seen_generator = 7", true},
  };
  for (const auto& [record, is_kept] : records) {
    const Outcome outcome = Filter({record, "X " + record.substr(0, record.find(' '))}, {.tenant = "ta"});
    EXPECT_EQ(outcome.error, "") << record;
    EXPECT_EQ(outcome.kept, is_kept ? "1 2" : "") << record;
  }
}

TEST(TenantFilter, ALabelThatMayBeAnotherTenantsIsKeptOnlyOnRequest) {
  const Lines tenants = {"__fd_settings/ta/x = -", "__fd_settings/tb/x = -"};
  for (const char* label : {"load-1 ~ label", "tb/load-1 ~ label"}) {
    EXPECT_THAT(Filter(tenants + Lines{label}, {.tenant = "ta"}).error, HasSubstr("choose with --unmarked")) << label;
    EXPECT_EQ(Filter(tenants + Lines{label}, {.tenant = "ta", .unmarked = Unmarked::kKeep}).kept, "1 3") << label;
  }
  EXPECT_EQ(Filter(tenants + Lines{"ta/load-1 ~ label"}, {.tenant = "ta"}).kept, "1 3");
}

TEST(TenantFilter, SharesClonesAndNetworkRulesGoWithTheirTenant) {
  const Lines own = kDatabase + kTable +
                    Lines{"__fd_table/11/t1 = 101", "__fd_table_clone_by_group/5/101 = 100", "__fd_data_share/ta/s = 7",
                          "__fd_data_share_by_id/7 = -", "__fd_network_rule/ta/r = -"};
  const Lines foreign = {"__fd_data_share/tb/s = 8", "__fd_data_share_by_id/8 = -",
                         "__fd_external_access_integration/tb/i = -", "__fd_table_clone_by_group/5/202 = 101"};
  const Outcome outcome = Filter(own + foreign, {.tenant = "ta"});
  EXPECT_EQ(outcome.error, "");
  EXPECT_EQ(outcome.kept, "1 2 3 4 5 6 7 8 9 10");
}

TEST(TenantFilter, ATableOfAShareGoesWithTheShareAlone) {
  const Lines lines = kDatabase + kTable +
                      Lines{"__fd_table/11/t1 = 101", "__fd_data_share/tb/s = 7", "__fd_data_share_by_id/7 = -",
                            "__fd_provider_table_share_ref/101/7 = -", "__fd_provider_table_share_ref/101/8 = -"};
  const Outcome outcome = Filter(lines, {.tenant = "tb"});
  EXPECT_EQ(outcome.error, "");
  EXPECT_EQ(outcome.kept, "7 8 9");
  EXPECT_EQ(outcome.orphans, 1U);
  EXPECT_EQ(Filter(lines, {.tenant = "ta"}).kept, "1 2 3 4 5 6");
}

std::string LineWithMeta(const std::string& key, const std::string& members) {
  return R"(["state_machine/0",{"GenericKV":{"key":")" + key + R"(","value":{"seq":9,"meta":{)" + members +
         R"(},"data":[]}}}])";
}

Lines Cascade(const std::string& owner, const std::string& target) {
  return {"__fd_cascade/2/" + target + " = -", LineWithMeta(target, R"("owner_cascade_id":2)"),
          LineWithMeta(owner, R"("cascade_id":2)")};
}

TEST(TenantFilter, ALinkGoesWithItsTargetAndTheFeaturesStay) {
  const Lines features = {
      R"(["state_machine/0",{"StateMachineMeta":{"key":"Features","value":{"Features":["cascade_key"]}}}])"};
  EXPECT_EQ(Filter(features + Cascade("__fd_settings/ta/o", "__fd_settings/ta/t"), {.tenant = "ta"}).kept, "1 2 3 4");
  EXPECT_EQ(Filter(features + Cascade("__fd_settings/ta/o", "__fd_settings/ta/t"), {.tenant = "tb"}).kept, "1");
  const Lines unclaimed = Cascade("__fd_settings/ta/o", "app/t");
  EXPECT_THAT(Filter(unclaimed, {.tenant = "ta"}).error, HasSubstr("entries: line 2: app/t. "));
  EXPECT_EQ(Filter(unclaimed, {.tenant = "ta", .unmarked = Unmarked::kKeep}).kept, "1 2 3");
  EXPECT_EQ(Filter(unclaimed, {.tenant = "ta", .unmarked = Unmarked::kDrop}).kept, "3");
}

TEST(TenantFilter, ALinkWithoutItsTargetIsDropped) {
  const Outcome outcome = Filter({"__fd_cascade/2/__fd_settings/ta/t = -", "__fd_cascade/2/ = -"},
                                 {.tenant = "ta", .unmarked = Unmarked::kKeep});
  EXPECT_EQ(outcome.error + outcome.kept, "");
  EXPECT_EQ(outcome.orphans, 2U);
}

TEST(TenantFilter, AKeptTargetOfADroppedOwnerIsAConflict) {
  const Lines lines = Cascade("__fd_settings/tb/o", "__fd_settings/ta/t");
  EXPECT_EQ(Filter(lines, {.tenant = "ta"}).error,
            "line 2: __fd_settings/ta/t is in conflict with its owner: it is kept by its own key, and the owner at "
            "line 3: __fd_settings/tb/o is dropped by its own key");
  EXPECT_EQ(Filter(lines, {.tenant = "tb"}).error, "");
  EXPECT_THAT(Filter(Cascade("app/o", "__fd_settings/ta/t"), {.tenant = "ta", .unmarked = Unmarked::kDrop}).error,
              HasSubstr("app/o is dropped as a record that no tenant claims"));
}

TEST(TenantFilter, APermanentRecordOfAnUnknownKindIsAnError) {
  for (const char* record : {"load-1 = label", "__fd_never_seen/ta/1 = 7", "__fd_never_seen = -"}) {
    EXPECT_THAT(Filter({record}, {.tenant = "ta"}).error, HasSubstr("did not mark all")) << record;
  }
}

TEST(TenantFilter, TheFlagForUnclaimedRecordsAlsoDecidesThoseThatExpire) {
  const Lines lines = {"load-1 ~ label", "app/leader ~ -", "__fd_segment_claim_seq = 2",
                       "__fd_segment_claim/tb/1/2 ~ -"};
  EXPECT_EQ("1 2 3", Filter(lines, {.tenant = "ta", .unmarked = Unmarked::kKeep}).kept);
  EXPECT_EQ("3", Filter(lines, {.tenant = "ta", .unmarked = Unmarked::kDrop}).kept);
}

}  // namespace
}  // namespace metasrv::ctl
