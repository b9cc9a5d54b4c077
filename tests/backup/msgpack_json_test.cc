#include "backup/upstream/msgpack_json.h"

#include <gtest/gtest.h>

#include <string>

#include "common/prng.h"

namespace metasrv::backup {
namespace {

std::string JsonOf(std::string_view bytes) {
  std::string json;
  const auto length = AppendAsJson(bytes, &json);
  if (!length) return length.error();
  return *length ? json : "cut";
}

TEST(AppendAsJson, ConvertsEveryTypeThatUpstreamStores) {
  using namespace std::string_literals;
  const std::pair<std::string, std::string> cases[] = {
      {"\x05"s, "5"},
      {"\xff"s, "-1"},
      {"\xcd\x01\x00"s, "256"},
      {"\xcf\xff\xff\xff\xff\xff\xff\xff\xff"s, "18446744073709551615"},
      {"\xd1\xff\x00"s, "-256"},
      {"\xc0"s, "null"},
      {"\xc2"s, "false"},
      {"\xc3"s, "true"},
      {"\xa2\"\n"s, R"("\"\n")"},
      {"\x90"s, "[]"},
      {"\x92\x01\xcc\xff"s, "[1,255]"},
      {"\x80"s, "{}"},
      {"\x82\xa1"
       "a\x91\x80\x07\xc0"s,
       R"({"a":[{}],"7":null})"},
      {"\xc4\x02\x00\xff"s, "[0,255]"},
      {"\xa5"
       "Blan"s,
       "cut"},
      {"\xca\x00\x00\x00\x00"s, "is no MessagePack value that databend-meta writes"}};
  for (const auto& [bytes, json] : cases) EXPECT_EQ(JsonOf(bytes), json);
}

// For random bytes, LengthOfValue and the library-based AppendAsJson must agree on where the first value ends.
TEST(LengthOfValue, AgreesWithTheLibrary) {
  Prng draws(1);
  for (int i = 0; i < 200'000; ++i) {
    std::string bytes(draws.Between(1, 12), '\0');
    for (char& byte : bytes)
      byte = static_cast<char>(draws.Chance(300'000) ? draws.Between(0xc0, 0xdf) : draws.Below(256));
    std::string json;
    const auto length = LengthOfValue(bytes);
    const auto taken = AppendAsJson(bytes, &json);
    if (taken && *taken) {
      ASSERT_TRUE(length && *length) << i;
      ASSERT_EQ(**length, **taken) << i;
    } else if (length && *length) {
      ASSERT_FALSE(taken) << i << ": only what the library refuses may have a length";
    }
  }
}

}  // namespace
}  // namespace metasrv::backup
