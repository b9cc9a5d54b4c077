#include "ctl/offline/values/details.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "ctl/offline/catalog/consistency.h"
#include "ctl/offline/history/databend_rules.h"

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
  const auto fields = ChangedFields(key, before, after);
  if (!fields) return "undecodable";
  std::string text;
  for (const auto& [name, old, now] : *fields)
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
              HasSubstr("stage_params: <6 bytes> (not decoded)"));
  EXPECT_EQ(Changes("__fd_stages/t/s", "\xff", Versioned("")), "undecodable");
  EXPECT_THAT(DetailedValueText("__fd_udfs/t/f", Versioned(Bytes(77, "x"))), HasSubstr("definition: (not decoded)"));
}

TEST(Details, NameAChangeOfAPartThatIsNotShown) {
  const std::string key = "__fd_table_by_id/1";
  EXPECT_EQ(Changes(key, Table("", ""), Table("", Bytes(41, "secret"))), "field 41: - > (not decoded); ");
  EXPECT_THAT(Changes(key, Table(ColumnOf("a", Bytes(98, "")), ""), Table(ColumnOf("a", Bytes(99, "")), "")),
              HasSubstr("schema.a: <3 bytes> > <3 bytes> (differs in a part that is not shown)"));
  EXPECT_EQ(Changes(key, Table(ColumnOf("a", Bytes(34, "")), ""), Table("\xff", "")),
            "schema: (a String) > <1 bytes> (not decoded); ");
}

TEST(Details, IgnoreTheVersionOfTheWriter) {
  const std::string by_195 = "\xa0\x06\xc3\x01\xa8\x06\x18";
  EXPECT_EQ(Changes("__fd_table_by_id/1", Table(Versioned(""), Bytes(23, Versioned("")) + Bytes(41, Versioned(""))),
                    Table(by_195, Bytes(23, by_195) + Bytes(41, by_195))),
            "");
}

TEST(Details, ReadValuesThatNeedAReaderOfUpToVersion195) {
  EXPECT_EQ(WhyUndecodable("__fd_table_by_id/1", Table("", "") + "\xa8\x06\xc3\x01"), std::nullopt);
  EXPECT_THAT(WhyUndecodable("__fd_table_by_id/1", Table("", "") + "\xa8\x06\xc4\x01").value(), HasSubstr("196"));
  EXPECT_THAT(DetailedValueText("__fd_database_id_to_name/1", "\xff"), HasSubstr("decode-error"));
}

TEST(Details, ShowEveryGrantOrSayThatItIsNotDecoded) {
  const auto role = [](const std::string& grants) {
    return DetailedValueText("__fd_roles/t/r", Versioned(Bytes(2, grants)));
  };
  const auto grant_on = [](const std::string& object) {
    return Versioned(Bytes(1, Versioned(Bytes(1, Versioned(object)) + "\x10\x01")));
  };
  EXPECT_THAT(role(grant_on(Bytes(14, "payments"))), HasSubstr(R"(entries: [Integration("payments"): USAGE])"));
  EXPECT_THAT(role(grant_on(Bytes(15, "x"))),
              HasSubstr(R"(not_decoded: ["a grant: its object is of the unknown kind 15"])"));
  EXPECT_THAT(role(Versioned("") + "\xa8\x06\xc4\x01"), HasSubstr("all grants: it needs a reader of version 196"));
  EXPECT_THAT(role(""), Not(HasSubstr("not_decoded")));
}

TEST(Details, ShowSharesClonesNetworkRulesAndIntegrations) {
  const std::string time = "2026-01-01 00:00:00 UTC";
  const std::string share = Bytes(3, time) + Bytes(6, "\x08\x01") + Bytes(7, "\x08\x02" + Bytes(2, Bytes(1, time)));
  EXPECT_THAT(DetailedValueText("__fd_data_share_by_id/7", Versioned(share)),
              HasSubstr("database: Some(SharedDatabase { id: 1, shared_on: None }), "
                        "tables: {2: SharedTable { shared_on: Some(2026-01-01T00:00:00Z) }}"));
  EXPECT_EQ(DetailedValueText("__fd_provider_table_share_ref/2/7", Versioned("")), "EmptyProto");
  EXPECT_EQ(DetailedValueText("__fd_table_clone_by_group/2/3", Versioned("\x08\x2a")),
            "TableCloneBinding { source_table_id: 42 }");
  EXPECT_EQ(DetailedValueText("__fd_network_rule/t/n", Versioned(Bytes(1, "n") + Bytes(2, "a:1"))),
            R"(NetworkRule { name: "n", value_list: ["a:1"] })");
  EXPECT_EQ(DetailedValueText("__fd_external_access_integration/t/i", Versioned(Bytes(2, "n") + "\x18\x01")),
            R"(ExternalAccessIntegration { name: "", allowed_network_rules: ["n"], enabled: true })");
}

TEST(Details, ShowAFieldThatDatabendHasRetiredOnlyIfItIsStored) {
  const std::string key = "__fd_materialized_view_by_source/t/1/2";
  EXPECT_EQ(DetailedValueText(key, Versioned("")), "MVSourceBinding");
  EXPECT_EQ(DetailedValueText(key, Versioned("\x08\x03")), "MVSourceBinding { bound_source_generation: 3 }");
}

TEST(DatabendRules, SharesClonesAndIntegrationsNeedWhatTheyName) {
  using Keys = std::vector<std::string>;
  const auto needed = [](const char* key, const std::string& fields) {
    const meta::SeqV record = Record(Versioned(fields));
    return NeededKeys(key, record.data());
  };
  EXPECT_EQ(needed("__fd_provider_table_share_ref/2/7", ""), (Keys{"__fd_table_by_id/2", "__fd_data_share_by_id/7"}));
  EXPECT_EQ(needed("__fd_data_share_by_id/7", Bytes(6, "\x08\x01") + Bytes(7, "\x08\x02")),
            (Keys{"__fd_database_by_id/1", "__fd_table_by_id/2"}));
  EXPECT_EQ(needed("__fd_table_clone_by_group/1/3", "\x08\x02"), (Keys{"__fd_table_by_id/3", "__fd_table_by_id/2"}));
  EXPECT_EQ(needed("__fd_external_access_integration/t/i", Bytes(2, "n")), Keys{"__fd_network_rule/t/n"});
  EXPECT_EQ(needed("__fd_roles/t/r", Bytes(2, Versioned(Bytes(1, Versioned(Bytes(1, Versioned(Bytes(14, "i")))))))),
            Keys{"__fd_external_access_integration/t/i"});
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
  EXPECT_EQ(NeededKeys("__fd_users/t/u", user.data()), (Keys{"__fd_roles/t/a%2db", "__fd_network_policies/t/office"}));
  EXPECT_EQ(NeededKeys("__fd_table/7/sales", user.data()), Keys{"__fd_database_by_id/7"});
  EXPECT_EQ(NeededKeys("__fd_autoincrement_storage/t/9/0", user.data()), Keys{"__fd_table_by_id/9"});
  EXPECT_EQ(NeededKeys("__fd_sequence_storage/t", user.data()), Keys());
}

TEST(DatabendRules, OnlyAChangeOfItsSnapshotMayNeedDeletedFilesOfATable) {
  const auto warning = [](const std::string& more) {
    const meta::SeqV before = Record(Table("", Option("snapshot_location", "old")));
    const meta::SeqV after = Record(Table("", more));
    return DeletedFilesText("__fd_table_by_id/1", &before, &after);
  };
  const std::string dropped = Bytes(24, "2026-01-02 00:00:00 UTC");
  EXPECT_THAT(warning(Option("snapshot_location", "new")), HasSubstr("a purge may have deleted"));
  EXPECT_EQ(warning(Option("snapshot_location", "old") + dropped), "");
  EXPECT_THAT(warning(Option("snapshot_location", "new") + dropped), HasSubstr("DROP TABLE ALL"));
}

TEST(DatabendRules, TheOldSnapshotOfATransientTableIsGone) {
  const auto table = [](const char* snapshot) {
    return Record(Table("", Option("snapshot_location", snapshot) + Option("TRANSIENT", "T")));
  };
  const meta::SeqV written = table("new");
  EXPECT_THAT(WhyFilesAreGone("__fd_table_by_id/1", table("old"), &written, {}), HasSubstr("transient"));
  EXPECT_EQ(WhyFilesAreGone("__fd_table_by_id/1", table("new"), &written, {}), "");
}

}  // namespace
}  // namespace metasrv::ctl
