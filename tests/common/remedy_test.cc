#include "common/remedy.h"

#include <gtest/gtest.h>

#include <utility>

namespace metasrv {
namespace {

TEST(Remedy, EveryActionHasAdvice) {
  for (int action = 1; action <= std::to_underlying(Remedy::Action::kRestoreOrPrune); ++action) {
    EXPECT_NE(Advise({static_cast<Remedy::Action>(action), "subject"}, {}), "") << action;
  }
  EXPECT_EQ(WithAdvice("cause", {}, {}), "cause");
}

TEST(Remedy, ACommandQuotesItsPathsForTheShell) {
  const std::string advice = Advise({Remedy::Action::kSalvage}, {.directory = "/it's here"});
  EXPECT_TRUE(advice.contains(R"(--raft-dir '/it'\''s here' --salvage)")) << advice;
}

TEST(Remedy, ACommandNamesTheConfigurationFileInsteadOfTheFlagsOfASecuredPort) {
  const std::string advice =
      Advise({Remedy::Action::kConfirmMove},
             {.admin = {.address = "host:1", .flags = " --user root"}, .context_file = "n.toml"});
  EXPECT_TRUE(advice.ends_with("`databend-metactl -c n.toml confirm-move`")) << advice;
}

// A directory may hold the only copy of a write, and upstream's files lie beside its df_meta.
TEST(Remedy, NoAdviceEmptiesOrRemovesADirectory) {
  for (int action = 1; action <= std::to_underlying(Remedy::Action::kRestoreOrPrune); ++action) {
    const std::string advice = Advise({static_cast<Remedy::Action>(action), "subject"}, {});
    EXPECT_FALSE(advice.contains("empty ") || advice.contains("remove its") || advice.contains("remove their"))
        << advice;
  }
}

}  // namespace
}  // namespace metasrv
