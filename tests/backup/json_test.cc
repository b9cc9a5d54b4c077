#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <utility>

#include "backup/format/encode.h"
#include "json/json_write.h"

namespace metasrv::backup {
namespace {

using namespace json;

TEST(JsonWriter, EscapesOnlyWhatJsonAsksFor) {
  std::string text("\"\\\b\t\n\f\r/\x7f\x01\x1f\0é", 15);
  text.erase(text.find('\xc3'));
  text += "é日";
  EXPECT_EQ(JsonText([&](JsonWriter& w) { w.String(text); }), R"("\"\\\b\t\n\f\r/)"
                                                              "\x7f"
                                                              R"(\u0001\u001f\u0000é日")");
}

TEST(JsonWriter, FindsWhatNeedsAnEscapeAtEveryPlace) {
  for (std::size_t place = 0; place < 20; ++place) {
    for (const auto& [character, escaped] :
         {std::pair('"', R"(\")"), std::pair('\\', R"(\\)"), std::pair('\x1f', R"(\u001f)")}) {
      std::string text(20, '\x20');
      text.back() = '\xff';
      text[place] = character;
      std::string expected = text;
      expected.replace(place, 1, escaped);
      EXPECT_EQ(JsonText([&](JsonWriter& w) { w.String(text); }), '"' + expected + '"');
    }
  }
}

TEST(JsonWriter, WritesBytesAsIntegers) {
  EXPECT_EQ(JsonText([](JsonWriter& w) { w.Bytes(""); }), "[]");
  EXPECT_EQ(JsonText([](JsonWriter& w) { w.Bytes(std::string("\0\x09\x0a\x63\x64\xff", 6)); }), "[0,9,10,99,100,255]");
}

TEST(JsonWriter, WritesTheWholeRangeOfIntegers) {
  EXPECT_EQ(JsonText([](JsonWriter& w) { w.U64(UINT64_MAX); }), "18446744073709551615");
  EXPECT_EQ(JsonText([](JsonWriter& w) { w.I64(INT64_MIN); }), "-9223372036854775808");
}

TEST(JsonWriter, PlacesCommasBetweenMembersAndElementsOnly) {
  std::string out = JsonText([](JsonWriter& w) {
    w.BeginObject();
    w.Key("a");
    w.Bool(true);
    w.Member("b", "{");
    w.Key("c");
    w.BeginArray();
    w.U64(1);
    w.BeginArray();
    w.EndArray();
    w.BeginObject();
    w.EndObject();
    w.String("[");
    w.Null();
    w.EndArray();
    w.Member("d", std::uint64_t{7});
    w.EndObject();
  });
  EXPECT_EQ(out, R"({"a":true,"b":"{","c":[1,[],{},"[",null],"d":7})");
}

TEST(JsonWriter, AppendsToWhatIsThere) {
  std::string out = "x:";
  JsonWriter w(&out);
  w.U64(7);
  EXPECT_EQ(out, "x:7");
}

TEST(Shapes, AreWrittenForTheAdminPages) {
  EXPECT_EQ(ToJson(LogId{Term(2), NodeId(1), LogIndex(9)}), R"({"leader_id":{"term":2,"node_id":1},"index":9})");
  meta::SeqV record;
  record.set_seq(3);
  record.set_data("v");
  EXPECT_EQ(ToJson(record), R"({"seq":3,"meta":null,"data":[118]})");
  record.mutable_meta()->set_proposed_at_ms(5);
  EXPECT_EQ(ToJson(record), R"({"seq":3,"meta":{"proposed_at_ms":5},"data":[118]})");
}

}  // namespace
}  // namespace metasrv::backup
