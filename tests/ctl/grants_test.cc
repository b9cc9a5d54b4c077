#include "ctl/offline/values/grants.h"

#include <gtest/gtest.h>

#include <string>

namespace metasrv::ctl {
namespace {

std::string UserWithGrantOn(const std::string& object) {
  return R"({"grants":{"entries":[{"object":)" + object + R"(,"privileges":1}],"roles":[]}})";
}

// Callers index the names and ids of a grant by its kind.
TEST(JsonGrants, AGrantWithoutTheNamesOfItsKindIsLeftOut) {
  EXPECT_EQ(ReadGrants(UserWithGrantOn(R"("Global")"), kGrantsOfUser).value().entries.size(), 1U);
  for (const char* object : {R"("Table")", R"("DatabaseById")", R"({"Table":["default"]})"})
    EXPECT_TRUE(ReadGrants(UserWithGrantOn(object), kGrantsOfUser).value().entries.empty()) << object;
}

}  // namespace
}  // namespace metasrv::ctl
