#include "sm/time_to_live.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

namespace metasrv::sm {
namespace {

// Parses `shape`, a command in protobuf text format, after replacing each "TTL" by `ttl`.
pb::Command CommandWithTtl(std::string shape, std::uint64_t ttl) {
  for (std::size_t at = 0; (at = shape.find("TTL")) != std::string::npos;) shape.replace(at, 3, std::to_string(ttl));
  pb::Command command;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(shape, &command)) << shape;
  return command;
}

TEST(TimesToLive, AreExtendedInEveryKindOfCommandAndNothingElseChanges) {
  for (const char* shape :
       {"upsert_kv { value_meta { ttl_ms: TTL } }", "upsert_kv { value_meta { expire_at: 7 } }",
        "transaction { if_then { put { ttl_ms: TTL } } else_then { put_sequential { ttl_ms: TTL } } }",
        "transaction { operations { operations { put { ttl_ms: TTL } } operations { put {} } } }",
        "kv_transaction { branches { operations { put { ttl_ms: TTL } } } }", "add_node {}"}) {
    for (const auto& [ttl, extended] :
         {std::pair<std::uint64_t, std::uint64_t>(0, 0), {1, 2}, {1000, 1050}, {UINT64_MAX - 1, UINT64_MAX}}) {
      pb::Command command = CommandWithTtl(shape, ttl);
      ExtendTimesToLive(command, 20);
      EXPECT_EQ(command.DebugString(), CommandWithTtl(shape, extended).DebugString());
    }
  }
}

}  // namespace
}  // namespace metasrv::sm
