#include "sim/checkers/request_check.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class ALoggedCommand : public testing::Test {
 protected:
  ALoggedCommand() {
    meta::TxnPutRequest& put = *sent_.mutable_transaction()->add_if_then()->mutable_put();
    put.set_key("k");
    put.set_ttl_ms(5);
    sent_.set_request_id("first");
    logged_ = sent_;
    logged_.set_time_ms(1'700'000'000'000);
  }

  [[nodiscard]] std::string Check() const {
    Verdict verdict;
    CheckRequest(sent_, logged_, before_, verdict);
    return Broken(verdict);
  }

  pb::Command sent_;
  pb::Command logged_;
  ModelState before_;
};

TEST_F(ALoggedCommand, MayHaveAnotherFormWithTheSameOutcome) {
  *logged_.mutable_kv_transaction()->add_branches()->mutable_operations() = sent_.transaction().if_then();
  EXPECT_EQ(Check(), "");
}

TEST_F(ALoggedCommand, KeepsTheTimeToLive) {
  logged_.mutable_transaction()->mutable_if_then(0)->mutable_put()->clear_ttl_ms();
  EXPECT_EQ(Check(), kEntryIsRequest.name);
}

TEST_F(ALoggedCommand, KeepsAnOperationThatChangesNothing) {
  sent_.mutable_transaction()->add_if_then()->mutable_get()->set_key("k");
  EXPECT_EQ(Check(), kEntryIsRequest.name);
}

TEST_F(ALoggedCommand, KeepsTheRequestId) {
  logged_.clear_request_id();
  EXPECT_EQ(Check(), kEntryIsRequest.name);
}

TEST_F(ALoggedCommand, HasANewerOperationOnlyAfterItsFeatureIsEnabled) {
  for (pb::Command* command : {&sent_, &logged_})
    command->mutable_transaction()->add_else_then()->mutable_delete_first()->set_prefix("k");
  EXPECT_EQ(Check(), kLaterOperationsWait.name);
  before_.features.insert("delete_first");
  EXPECT_EQ(Check(), "");
}

TEST_F(ALoggedCommand, DeletesNoLinkEvenInABranchThatDoesNotRun) {
  for (pb::Command* command : {&sent_, &logged_})
    command->mutable_transaction()->add_else_then()->mutable_delete_by_prefix()->set_prefix("__fd_");
  EXPECT_EQ(Check(), kInvalidStaysOut.name);
}

}  // namespace
}  // namespace metasrv::sim
