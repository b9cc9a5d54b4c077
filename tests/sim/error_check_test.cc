#include "sim/checkers/error_check.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class AnErrorOfAValidCall : public testing::Test {
 protected:
  [[nodiscard]] std::string Check(const char* method, net::Code code, const char* text) const {
    Verdict verdict;
    CheckError(method, {code, text}, options_, verdict);
    return Broken(verdict);
  }

  RunOptions options_;
};

TEST_F(AnErrorOfAValidCall, HasTheDocumentedCode) {
  EXPECT_EQ(Check("KvList", net::Code::kUnavailable, "not leader"), "");
  EXPECT_EQ(Check("KvList", net::Code::kResourceExhausted, "not leader"), kErrorsAreDocumented.name);
}

TEST_F(AnErrorOfAValidCall, FitsItsMethod) {
  EXPECT_EQ(Check("KvTransaction", net::Code::kUnavailable, "not leader"), "");
  EXPECT_EQ(Check("Transaction", net::Code::kUnavailable, "not leader"), kErrorsAreDocumented.name);
}

TEST_F(AnErrorOfAValidCall, NamesOnlyALimitThatTheRunHasLowered) {
  const char* const busy = "busy, try again: too many reads are waiting";
  EXPECT_EQ(Check("KvList", net::Code::kUnavailable, busy), kErrorsAreDocumented.name);
  options_.pending_reads_max = 2;
  EXPECT_EQ(Check("KvList", net::Code::kUnavailable, busy), "");
}

TEST(AnErrorOfAWrite, IsARefusalOnlyForWhatTheWriteAsks) {
  const auto check = [](const net::Status& error, const Refusals& refusals) {
    Verdict verdict;
    CheckError("KvTransaction", error, RunOptions(), verdict, refusals);
    return Broken(verdict);
  };
  const net::Status invalid{net::Code::kInvalidArgument, "first offence"};
  const net::Status off{net::Code::kFailedPrecondition, std::string(kCascadesAreOff)};
  EXPECT_EQ(check(invalid, {"first offence", true}), "");
  EXPECT_EQ(check(invalid, {"another offence", true}), kErrorsAreDocumented.name);
  EXPECT_EQ(check(invalid, {}), kErrorsAreDocumented.name);
  EXPECT_EQ(check(off, {std::nullopt, true}), "");
  EXPECT_EQ(check(off, {"first offence", true}), kErrorsAreDocumented.name);
  EXPECT_EQ(check(off, {}), kErrorsAreDocumented.name);
}

TEST(AProposedWrite, HasAnUnknownOutcomeOnlyAtItsDeadline) {
  RunOptions options;
  options.write_timeout_ms = 3000;
  node::Outcome outcome;
  outcome.reply.set_error(pb::FORWARD_UNKNOWN);
  outcome.reply.set_detail("no quorum confirmed the write in time");
  Verdict verdict;
  CheckWriteWait(NodeId(1), outcome, Duration::Millis(3000), options, verdict);
  EXPECT_EQ(Broken(verdict), "");
  CheckWriteWait(NodeId(1), outcome, Duration::Millis(2000), options, verdict);
  EXPECT_EQ(Broken(verdict), kUnknownOnlyAtDeadline.name);
}

}  // namespace
}  // namespace metasrv::sim
