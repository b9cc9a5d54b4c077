// Tests the text form of stored values against metactl.md §6.8.

#include "ctl/offline/values/value_text.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

namespace metasrv::ctl {
namespace {

std::string Bytes(std::initializer_list<int> bytes) {
  std::string text;
  for (const int byte : bytes) text += static_cast<char>(byte);
  return text;
}

TEST(StoredValueText, MatchesTheExamplesOfTheSpecification) {
  const struct {
    const char* key;
    std::string value;
    const char* text;
  } cases[] = {
      {"__unknown/key", Bytes({1, 2, 3}), "unknown-prefix(3 bytes)"},
      {"__fd_database/ta/d", "11", "unknown-prefix(2 bytes)"},
      {"__fd_materialized_view_source_binding_version/ta/1", Bytes({8, 1}), "unknown-prefix(2 bytes)"},
      {"__fd_database_by_id/1", Bytes({255, 255}),
       "decode-error(__fd_database_by_id/): PbDecodeError: failed to decode Protobuf message: invalid varint"},
      {"__fd_db_id_list/ta/d", Bytes({10, 1, 11, 160, 6, 182, 1, 168, 6, 24}), "DbIdList { id_list: [11] }"},
      {"__fd_table_id_list/11/t1",
       Bytes({15, 1, 0, 0, 40, 181, 47, 253, 0, 88, 89, 0, 0, 10, 2, 101, 102, 160, 6, 182, 1, 168, 6, 24}),
       "TableIdList { id_list: [101, 102] }"},
      {"__fd_table_id_to_name/101", Bytes({8, 11, 18, 2, 116, 49, 160, 6, 182, 1, 168, 6, 24}),
       R"(DBIdTableName { db_id: 11, table_name: "t1" })"},
      {"__fd_tag_object_ref/ta/1/table/2", Bytes({160, 6, 182, 1, 168, 6, 24}), "EmptyProto"},
      {"__fd_object_owners/ta/table-by-id/101",
       Bytes({10, 3,  100, 101, 118, 18, 22,  18, 13,  10, 7,  100, 101, 102, 97, 117, 108, 116,
              16, 11, 24,  101, 160, 6,  182, 1,  168, 6,  24, 160, 6,   182, 1,  168, 6,   24}),
       R"(OwnershipInfo { object: Table { catalog_name: "default", db_id: 11, table_id: 101 }, role: "dev" })"},
      {"__fd_database_by_id/11",
       Bytes({34, 6,  10, 1,  107, 18, 1,  118, 162, 1,  23,  50, 48,  50, 52,  45, 48, 49, 45, 48,
              49, 32, 48, 48, 58,  48, 48, 58,  48,  48, 32,  85, 84,  67, 170, 1,  27, 50, 48, 50,
              52, 45, 48, 49, 45,  48, 49, 32,  48,  48, 58,  48, 48,  58, 48,  48, 46, 50, 53, 48,
              32, 85, 84, 67, 178, 1,  3,  97,  34,  98, 160, 6,  182, 1,  168, 6,  24}),
       R"(DatabaseMeta { engine: "", engine_options: {}, options: {"k": "v"}, created_on: 2024-01-01T00:00:00Z, )"
       R"(updated_on: 2024-01-01T00:00:00.250Z, comment: "a\"b", drop_on: None, gc_in_progress: false })"},
  };
  for (const auto& example : cases) EXPECT_EQ(example.text, StoredValueText(example.key, example.value));
}

TEST(StoredValueText, OtherVersionsAreRefused) {
  for (const std::string& value : {std::string(), Bytes({10, 1, 11, 160, 6, 172, 2, 168, 6, 200, 1})}) {
    const std::string text = StoredValueText("__fd_db_id_list/ta/d", value);
    EXPECT_TRUE(text.starts_with("decode-error(__fd_db_id_list/): PbDecodeError: ")) << text;
  }
}

TEST(ReadableValueText, NumbersAndJsonAreShownAsTheyAre) {
  EXPECT_EQ("11", ReadableValueText("__fd_database/ta/d", "11"));
  EXPECT_EQ(R"({"a":1})", ReadableValueText("anything", R"({"a":1})"));
  EXPECT_EQ("unknown-prefix(2 bytes)", ReadableValueText("anything", Bytes({1, 2})));
}

TEST(QuotedText, EscapesQuotesAndControlCharacters) {
  EXPECT_EQ(R"("a\"b\\\n\r\t\0\u{7f}é")", QuotedText(std::string("a\"b\\\n\r\t\0\x7fé", 11)));
}

}  // namespace
}  // namespace metasrv::ctl
