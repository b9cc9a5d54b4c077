#include "sim/checkers/invariants/cascade_rules.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

// Provides the state and the changes after an entry that has bound the key `a` to the new owner `o`, whose id is 2.
class ACascade : public testing::Test {
 protected:
  ACascade() {
    meta::TxnRequest& txn = *command_.mutable_transaction();
    txn.add_if_then()->mutable_put()->set_key("o");
    txn.add_if_then()->mutable_enable_cascade()->mutable_owner()->set_key("o");
    meta::PutCascadeKey& bind = *txn.add_if_then()->mutable_put_cascade_key();
    bind.mutable_target()->set_key("a");
    bind.mutable_owner()->set_key("o");
    Model model;
    changes_ = model.Apply(command_).changes;
    state_ = model.state();
  }

  [[nodiscard]] std::string Check() const {
    Verdict verdict;
    CheckCascades(state_, "here", verdict);
    CheckCascadeChanges(changes_, "here", verdict);
    CheckSeqsTaken(command_, changes_, 0, state_.last_seq, Id(1, 1), verdict);
    return Broken(verdict);
  }

  // Adds a change that rewrites `key` as it is, and returns the meta of its new record.
  meta::KVMeta& Rewrite(const std::string& key) {
    changes_.push_back({key, state_.records.at(key), state_.records.at(key)});
    return *changes_.back().after->mutable_meta();
  }

  pb::Command command_;
  ModelState state_;
  std::vector<ModelChange> changes_;
};

TEST_F(ACascade, OfTheModelKeepsAllRules) { EXPECT_EQ(Check(), ""); }

TEST_F(ACascade, HasALinkForEachTarget) {
  state_.records.erase("__fd_cascade/2/a");
  EXPECT_EQ(Check(), kLinksMatchTargets.name);
}

TEST_F(ACascade, HasATargetForEachLink) {
  state_.records.erase("a");
  EXPECT_EQ(Check(), kLinksMatchTargets.name);
}

TEST_F(ACascade, LeavesNoTargetWithoutItsOwner) {
  state_.records.erase("o");
  EXPECT_EQ(Check(), kTargetsHaveOwners.name);
}

TEST_F(ACascade, HasOnlyOneOwner) {
  state_.records["p"] = state_.records.at("o");
  EXPECT_EQ(Check(), kTargetsHaveOwners.name);
}

TEST_F(ACascade, HasNoTargetThatOwnsItself) {
  state_.records.erase("o");
  state_.records.at("a").mutable_meta()->set_cascade_id(2);
  EXPECT_EQ(Check(), kTargetsHaveOwners.name);
}

TEST_F(ACascade, HasNoIdAboveItsOwnersSeq) {
  state_.records.at("o").set_seq(1);
  EXPECT_EQ(Check(), kCascadeIdsStay.name);
}

TEST_F(ACascade, KeepsItsIdWhenTheOwnerIsRewritten) {
  Rewrite("o").set_cascade_id(1);
  EXPECT_EQ(Check(), kCascadeIdsStay.name);
}

TEST_F(ACascade, KeepsATargetThatIsRewritten) {
  Rewrite("a").clear_owner_cascade_id();
  EXPECT_EQ(Check(), kCascadeIdsStay.name);
}

TEST_F(ACascade, GivesALinkASeqOfItsOwn) {
  changes_.back().after->set_seq(3);
  EXPECT_EQ(Check(), kLinksTakeSeqs.name);
}

TEST_F(ACascade, CountsTheSeqOfALink) {
  --state_.last_seq;
  EXPECT_EQ(Check(), kLinksTakeSeqs.name);
}

TEST_F(ACascade, EndsWithoutTakingASeq) {
  command_.Clear();
  command_.mutable_transaction()->add_if_then()->mutable_delete_()->set_key("o");
  changes_ = Model(state_).Apply(command_).changes;
  EXPECT_EQ(Check(), kLinksTakeSeqs.name);
  state_.last_seq = 0;
  EXPECT_EQ(Check(), "");
}

}  // namespace
}  // namespace metasrv::sim
