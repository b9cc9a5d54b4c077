#include "ctl/values/details.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "ctl/history/databend_rules.h"

namespace metasrv::ctl {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// Encodes a length-delimited protobuf field.
// Requires: `field` and the size are below 2^11.
std::string Bytes(unsigned field, const std::string& content) {
  const auto varint = [](std::size_t number) {
    return number < 128 ? std::string(1, static_cast<char>(number))
                        : std::string{static_cast<char>(number | 128U), static_cast<char>(number >> 7U)};
  };
  return varint(field << 3U | 2U) + varint(content.size()) + content;
}

// Appends the two version fields that every Databend record has.
std::string Versioned(const std::string& fields) { return fields + "\xa0\x06\x18\xa8\x06\x18"; }
std::string Option(const std::string& name, const std::string& value) {
  return Bytes(5, Bytes(1, name) + Bytes(2, value));
}
std::string ColumnOf(const std::string& name, const std::string& type) {
  return Bytes(1, Bytes(1, name) + Bytes(3, type));
}

std::string Table(const std::string& columns, const std::string& more) {
  const std::string time = "2026-01-01 00:00:00 UTC";
  return Versioned(Bytes(1, columns) + Bytes(20, time) + Bytes(21, time) + more);
}

meta::SeqV Record(const std::string& data) {
  meta::SeqV record;
  record.set_data(data);
  return record;
}

std::string Changes(const std::string& key, const std::string& before, const std::string& after) {
  std::string text;
  for (const auto& [name, old, now] : ChangedFields(key, before, after))
    text += name + ": " + old.value_or("-") + " > " + now.value_or("-") + "; ";
  return text;
}

TEST(Details, NameTheColumnsAndOptionsOfATable) {
  const std::string id = ColumnOf("id", Bytes(35, Bytes(7, "")));
  const std::string tags = ColumnOf("tags", Bytes(38, Bytes(39, Bytes(34, ""))));
  const std::string before = Table(id + tags, Option("a", "1") + Option("b", "2"));
  const std::string after = Table(id + ColumnOf("new", Bytes(99, "")), Option("a", "1") + Option("b", "3"));
  EXPECT_THAT(DetailedValueText("__fd_table_by_id/1", before),
              HasSubstr("schema: (id Int32, tags Array(String) NULL), "));
  EXPECT_EQ(Changes("__fd_table_by_id/1", before, after),
            R"(schema.tags: Array(String) NULL > -; schema.new: - > <3 bytes>; options.b: "2" > "3"; )");
}

TEST(Details, ShowThatASecretHasChangedButNotTheSecret) {
  const auto stage = [](const std::string& secret) {
    return Versioned(Bytes(1, "s") + Bytes(3, Bytes(1, Bytes(1, Bytes(4, secret) + Bytes(5, "lake")))));
  };
  const std::string text = Changes("__fd_stages/t/s", stage("hunter2"), stage("hunter3"));
  EXPECT_THAT(text, HasSubstr(R"(bucket: "lake")"));
  EXPECT_THAT(text, HasSubstr(R"(secret_access_key: "***")"));
  EXPECT_THAT(text, Not(HasSubstr("hunter")));
  EXPECT_EQ(DetailedValueText("__fd_clusters_v6/t/n", R"({"secret":"hunter2","id":1})"), R"({"secret":"***","id":1})");
}

TEST(Details, ShowOnlyTheSizeOfAnUnknownField) {
  EXPECT_THAT(DetailedValueText("__fd_stages/t/s", Versioned(Bytes(3, Bytes(1, Bytes(77, "x"))))),
              HasSubstr("stage_params: <6 bytes>"));
  EXPECT_EQ(Changes("__fd_stages/t/s", "\xff", Versioned("")), "");
}

TEST(DatabendRules, ADeletedCounterIsRevertibleButALiveOneIsNot) {
  const meta::SeqV record = Record("5");
  EXPECT_TRUE(IsRevertible("__fd_sequence_storage/t/s", &record, nullptr));
  EXPECT_FALSE(IsRevertible("__fd_sequence_storage/t/s", &record, &record));
  for (const char* key : {"__fd_id_gen/table_id", "__fd_table_lock/t/1/2", "__fd_clusters_v6/t/n"}) {
    EXPECT_FALSE(IsRevertible(key, &record, nullptr)) << key;
  }
}

TEST(DatabendRules, ASequenceThatCountsInItsOwnRecordIsRevertedOnlyAfterAReplacement) {
  const auto sequence = [](const char* created, char current) {
    return Record(Versioned(Bytes(1, created) + "\x30" + current));
  };
  const meta::SeqV old = sequence("monday", 5);
  const meta::SeqV advanced = sequence("monday", 9);
  const meta::SeqV replaced = sequence("friday", 1);
  EXPECT_FALSE(IsRevertible("__fd_sequence/t/s", &old, &advanced));
  EXPECT_TRUE(IsRevertible("__fd_sequence/t/s", &old, &replaced));
}

TEST(DatabendRules, ARecordNeedsItsContainerAndTheRecordsThatItRefersTo) {
  using Keys = std::vector<std::string>;
  const meta::SeqV user =
      Record(Versioned(Bytes(4, Versioned(Bytes(2, Bytes(1, "a-b")))) + Bytes(6, Bytes(3, "office"))));
  EXPECT_EQ(NeededKeys("__fd_users/t/u", &user), (Keys{"__fd_roles/t/a%2db", "__fd_network_policies/t/office"}));
  EXPECT_EQ(NeededKeys("__fd_table/7/sales", &user), Keys{"__fd_database_by_id/7"});
  EXPECT_EQ(NeededKeys("__fd_autoincrement_storage/t/9/0", &user), Keys{"__fd_table_by_id/9"});
  EXPECT_EQ(NeededKeys("__fd_sequence_storage/t", &user), Keys());
}

TEST(DatabendRules, OnlySomeChangesOfATableDeleteItsFiles) {
  const auto warning = [](const std::string& more) {
    const meta::SeqV before = Record(Table("", Option("snapshot_location", "old")));
    const meta::SeqV after = Record(Table("", more));
    return DeletedFilesText("__fd_table_by_id/1", &before, &after);
  };
  const std::string dropped = Bytes(24, "2026-01-02 00:00:00 UTC");
  EXPECT_EQ(warning(Option("snapshot_location", "new")), "");
  EXPECT_EQ(warning(Option("snapshot_location", "old") + dropped), "");
  EXPECT_THAT(warning(Option("snapshot_location", "new") + dropped), HasSubstr("DROP TABLE ALL"));
  EXPECT_THAT(warning(Option("snapshot_location", "new") + Option("TRANSIENT", "T")), HasSubstr("transient"));
}

}  // namespace
}  // namespace metasrv::ctl
