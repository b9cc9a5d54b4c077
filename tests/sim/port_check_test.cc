#include "sim/checkers/process/port_check.h"

#include <gtest/gtest.h>

#include <optional>

#include "tests/net/call_world.h"

namespace metasrv::sim {
namespace {

// Provides a connection with one call, whose 1000-byte reply has not been sent yet.
class PortCheck : public testing::Test {
 protected:
  PortCheck() {
    methods_.Add("/t.T/Get",
                 {.answer = [](const auto& call, std::string_view) { call->Send(std::string(1000, 'x')); }});
    connection_.emplace(options_, methods_, intake_);
    connection_->ToServer();
    connection_->ToClient();
    connection_->Call("/t.T/Get", "");
    connection_->ToServer();
  }

  net::Methods methods_;
  const net::ServerOptions options_;
  net::Intake intake_{1 << 20};
  std::optional<test::Connection> connection_;
  Verdict verdict_;
};

TEST_F(PortCheck, AClosedPortMustCountNothing) {
  CheckPortReleased("the port", intake_, 0, verdict_);
  EXPECT_TRUE(verdict_.failed());
  connection_.reset();
  Verdict later;
  CheckPortReleased("the port", intake_, 0, later);
  EXPECT_FALSE(later.failed());
}

TEST_F(PortCheck, UnreadAnswersMustFitTheOpenCalls) {
  CheckUnreadAnswers(connection_->server, intake_, 1005, verdict_);
  EXPECT_FALSE(verdict_.failed());
  CheckUnreadAnswers(connection_->server, intake_, 1004, verdict_);
  EXPECT_TRUE(verdict_.failed());
}

}  // namespace
}  // namespace metasrv::sim
