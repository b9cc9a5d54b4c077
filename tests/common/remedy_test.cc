#include "common/remedy.h"

#include <gtest/gtest.h>

#include <utility>

#include "common/remedy_action.h"

namespace metasrv {
namespace {

TEST(Remedy, EveryActionHasAdvice) {
  for (int action = 1; action <= std::to_underlying(Remedy::Action::kRestoreOrPrune); ++action) {
    EXPECT_NE(Advise({.action = static_cast<Remedy::Action>(action), .quote = "quote"}, {}), "") << action;
  }
  EXPECT_EQ(WithAdvice("cause", {}, {}), "cause");
}

TEST(Remedy, AdviceShowsItsArguments) {
  using enum Remedy::Action;
  EXPECT_TRUE(Advise({kReturnToAddress, {"::1", 28004}}, {}).ends_with("its former address [::1]:28004"));
  EXPECT_TRUE(Advise({.action = kReplaceDiskAndJoin, .count = 3}, {}).contains("its directory 3 times"));
  EXPECT_TRUE(Advise({.action = kMoveAwayAndJoin, .path = "/data"}, {}).starts_with("move /data away"));
  EXPECT_TRUE(Advise({.action = kRenewCertificate, .setting = "`key`"}, {}).contains("or correct `key`."));
  EXPECT_TRUE(Advise({.action = kRestoreOrRelocate, .restore_command = "run"}, {}).contains("Restore it with `run`"));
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

// A data directory may hold the only copy of a write, and it may hold upstream's files next to df_meta.
TEST(Remedy, NoAdviceEmptiesOrRemovesADirectory) {
  for (int action = 1; action <= std::to_underlying(Remedy::Action::kRestoreOrPrune); ++action) {
    const std::string advice = Advise({.action = static_cast<Remedy::Action>(action), .quote = "quote"}, {});
    EXPECT_FALSE(advice.contains("empty ") || advice.contains("remove its") || advice.contains("remove their"))
        << advice;
  }
}

}  // namespace
}  // namespace metasrv
