#include "server/health/finding_log.h"
#include "common/remedy_action.h"

#include <gtest/gtest.h>

#include <utility>

namespace metasrv::server {
namespace {

class FindingLogTest : public testing::Test, private Logger {
 protected:
  // Passes the findings of one poll to the log, and returns the lines that it writes.
  std::string Poll(const std::vector<Finding>& findings) {
    log_.OnPoll(findings, now_ = now_ + Duration::Seconds(2));
    return std::exchange(lines_, {});
  }

  const Finding full_{codes::kLowSpace, 2, "Full.", {.action = Remedy::Action::kQuoted, .quote = "Add space."}};
  const Finding silent_{codes::kNoAnswer, 2, "Silent.", {.action = Remedy::Action::kQuoted, .quote = "Start it."}};

 private:
  [[nodiscard]] bool IsEnabled(LogLevel /*level*/) const override { return true; }
  void Write(LogLevel level, std::string_view message, Where /*where*/) override {
    lines_.append(level == LogLevel::kError ? "ERROR " : "").append(message);
  }
  void WriteAudit(LogLevel /*level*/, std::string_view message, Where /*where*/) override { ADD_FAILURE() << message; }

  const Site site_{};
  FindingLog log_{*this, site_};
  Instant now_;
  std::string lines_;
};

TEST_F(FindingLogTest, AFindingThatLastsOnlyOnePollIsNotLogged) {
  for (int round = 0; round < 4; ++round) EXPECT_EQ(round % 2 == 0 ? Poll({full_}) : Poll({}), "");
}

TEST_F(FindingLogTest, AFindingBeginsOnceAndDoesNotEndWhileItsMemberIsSilent) {
  Poll({full_});
  EXPECT_EQ(Poll({full_}), "ERROR Finding low_space began: Full. Add space.");
  EXPECT_EQ(Poll({silent_}), "");
  EXPECT_EQ(Poll({silent_}), "Finding no_answer began: Silent. Start it.");
  EXPECT_EQ(Poll({full_}), "Finding no_answer ended after 4 s. It was: Silent.");
  EXPECT_EQ(Poll({}), "ERROR Finding low_space ended after 10 s. It was: Full.");
}

}  // namespace
}  // namespace metasrv::server
