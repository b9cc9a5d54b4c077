#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "ctl/offline/catalog/object_filter.h"
#include "ctl/offline/values/value_types.h"
#include "ctl/online/sizes/tally.h"
#include "tests/ctl/stored_message.h"

namespace metasrv::ctl {
namespace {

// Returns a key of this space, with "7" for each placeholder.
std::string ExampleKeyOf(const KeySpace& space) {
  std::string key;
  for (const std::string_view part : SegmentsOf(space.pattern)) {
    const bool is_placeholder = part.starts_with('<') || part == "...";
    key += (key.empty() ? "" : "/") + (is_placeholder ? "7" : absl::StrReplaceAll(std::string(part), {{"*", "x"}}));
  }
  return key;
}

TEST(KeySpaces, NoRowIsHiddenByAnotherOrNamesAnUnknownType) {
  for (const KeySpace& space : KeySpaces()) {
    const std::string key = ExampleKeyOf(space);
    EXPECT_EQ(KeySpaceOf(key), &space) << key;
    const bool has_type = FindStoredType(key) != nullptr || FindDetailedType(key) != nullptr;
    EXPECT_EQ(has_type, !space.value.empty() && space.value != kIdValue) << key;
    EXPECT_TRUE(space.target.empty() || MainKeyOf(ObjectRef::ById(space.target, 7), "t")) << key;
  }
}

std::string UndoCell(KeySpace::Undo undo) {
  if (undo == KeySpace::Undo::kNever) return "never";
  return undo == KeySpace::Undo::kGenerator || undo == KeySpace::Undo::kObjectCounter ? "never lowers" : "reverts";
}

TEST(KeySpaces, AreDocumented) {
  const std::string path = METASRV_SOURCE_DIR "/docs/reference/key-spaces.md";
  const std::string documented = (std::ostringstream() << std::ifstream(path).rdbuf()).str();
  std::string generated =
      documented.substr(0, documented.find("| key |")) + "| key | holds | value | `undo` |\n|---|---|---|---|\n";
  for (const KeySpace& space : KeySpaces()) {
    const std::string value(space.value);
    generated += "| `" + std::string(space.pattern) + "` | " + std::string(space.meaning) + " | " +
                 (value.empty() || value == kIdValue ? value : "`" + value + "`") + " | " + UndoCell(space.undo) +
                 " |\n";
  }
  if (std::getenv("METASRV_REWRITE") != nullptr) std::ofstream(path) << generated;
  EXPECT_EQ(documented, generated) << "to rewrite the table, run this test with METASRV_REWRITE=1";
}

TEST(ObjectFilter, FindsAUserByTheNameThatSqlUses) {
  const auto finds = [](const std::string& name, const std::string& identity) {
    return ObjectFilter{kUserKind, name}.Select("__fd_users/t/" + EscapeSegment(identity), nullptr, {}).has_value();
  };
  EXPECT_TRUE(finds("alice", "'alice'@'%'"));
  EXPECT_TRUE(finds("'alice'@'%'", "'alice'@'%'"));
  EXPECT_TRUE(finds("zoë@example.org", "'zoë%40example.org'@'%'"));
  EXPECT_FALSE(finds("alice", "'alice2'@'%'"));
}

class Tally : public ::testing::Test {
 protected:
  void AddDatabase(char id, const std::string& name, bool is_live) {
    tally_.Add("__fd_database_id_to_name/" + std::to_string(id), StoredMessage({{1, "t"}, {2, name}}));
    if (is_live) tally_.Add("__fd_database/t/" + name, std::to_string(id));
  }
  void AddTable(char database, int id, const std::string& name, bool is_named, std::size_t bytes) {
    tally_.Add("__fd_table_by_id/" + std::to_string(id), std::string(bytes, 'x'));
    tally_.Add("__fd_table_id_to_name/" + std::to_string(id),
               std::string{'\x08', database} + StoredMessage({{2, name}}));
    if (is_named) tally_.Add("__fd_table/" + std::to_string(database) + "/" + name, std::to_string(id));
  }

  SizeTally tally_;
};

TEST_F(Tally, TellsLiveTablesFromDroppedOnesAndCopiedFiles) {
  AddDatabase(1, "sales", true);
  AddDatabase(2, "gone", false);
  for (int id = 10; id < 14; ++id) AddTable(1, id, "tmp", id == 13, 1000);
  AddTable(1, 20, "events", true, 10);
  for (const char* file : {"a", "b/c"})
    tally_.Add(std::string("__fd_table_copied_files/20/") + file, std::string(1000, 'x'));
  AddTable(2, 30, "inside", true, 10);
  tally_.Add("app/a", "1");
  const Sizes sizes = tally_.Result();
  std::vector<std::string> rows;
  for (const SizeRow& row : sizes.tables) {
    rows.push_back(row.name + " " + std::to_string(row.live.records) + " " + std::to_string(row.dropped_tables) + " " +
                   std::to_string(row.copied_files.records));
  }
  EXPECT_THAT(rows, ::testing::ElementsAre("sales.tmp 2 3 0", "sales.events 2 0 2", "gone.inside 0 1 0"));
  EXPECT_EQ(sizes.databases.front().name, "sales");
  EXPECT_EQ(sizes.all.total().records, 21U);
  EXPECT_EQ(sizes.tenants.front().total().records, 20U);
}

TEST_F(Tally, CountsALinkForTheTenantAndTheDatabaseOfItsTarget) {
  AddDatabase(1, "sales", true);
  AddTable(1, 10, "orders", true, 10);
  const Sizes before = tally_.Result();
  for (const char* target : {"__fd_table_by_id/10", "__fd_table/1/orders", "__fd_roles/t/dev", "app/a"})
    tally_.Add(std::string("__fd_cascade/2/") + target, "");
  const Sizes sizes = tally_.Result();
  std::vector<std::string> links;
  for (const SizeRow& row : sizes.prefixes) {
    if (row.name == "__fd_cascade/") links.push_back(row.tenant + " " + std::to_string(row.total().records));
  }
  EXPECT_THAT(links, ::testing::ElementsAre("t 3", " 1"));
  EXPECT_EQ(sizes.databases.front().total().records, before.databases.front().total().records + 2);
  EXPECT_EQ(sizes.tables.front().total().records, before.tables.front().total().records);
}

TEST_F(Tally, KeepsABoundedNumberOfTheClientsOwnPrefixes) {
  for (int i = 0; i < 5000; ++i) tally_.Add(std::to_string(i) + "/a", "");
  const Sizes sizes = tally_.Result();
  EXPECT_EQ(sizes.prefixes.size(), 1001U);
  EXPECT_EQ(sizes.all.total().records, 5000U);
}

}  // namespace
}  // namespace metasrv::ctl
