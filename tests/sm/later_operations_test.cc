#include "sm/later_operations.h"

#include <gtest/gtest.h>

#include "sm/layout.h"
#include "sm/mem_store.h"
#include "sm/operation_traits.h"
#include "sm/row_codec.h"
#include "tests/sm/notation.h"

namespace metasrv::testing {
namespace {

// Returns a command with `delete_first`, an operation that was added after the first release.
pb::Command WithLaterOperation() {
  return *ParseEntry("T0: Txn then [get a, delete_first prefix \"p/\" limit 2]").command;
}

TEST(LaterOperations, AreRefusedUntilTheirFeatureIsEnabled) {
  sm::MemStore store;
  const auto refusal = sm::DisabledOperationError(WithLaterOperation(), store);
  ASSERT_TRUE(refusal);
  EXPECT_NE(refusal->find("set-feature --feature delete_first --enable true"), std::string::npos) << *refusal;
  EXPECT_FALSE(sm::DisabledOperationError(*ParseEntry("T0: Txn then [delete_by_prefix \"p/\"]").command, store));
  sm::WriteBatch feature;
  feature.Put(sm::FeatureRow("delete_first"), "");
  ASSERT_TRUE(store.Write(std::move(feature)));
  EXPECT_FALSE(sm::DisabledOperationError(WithLaterOperation(), store));
}

TEST(LaterOperations, MakeAnEntryThatTheFirstReleasedVersionStopsAt) {
  const pb::Command command = WithLaterOperation();
  const std::string payload = sm::Serialize(command);
  pb::Command as_first_release_reads;
  ASSERT_TRUE(as_first_release_reads.ParseFromString(payload));
  EXPECT_EQ(as_first_release_reads.cmd_case(), pb::Command::CMD_NOT_SET) << "it ends at a command of an unknown kind";
  pb::Command now;
  ASSERT_TRUE(sm::ParseCommand(payload, now));
  EXPECT_EQ(now.SerializeAsString(), command.SerializeAsString());
}

TEST(LaterOperations, DoNotCarryUnknownOperationsIntoTheLog) {
  constexpr int kOfALaterVersion = 1999;
  pb::Command command = WithLaterOperation();
  meta::TxnOp& unknown = *command.mutable_transaction()->add_if_then();
  unknown.GetReflection()->MutableUnknownFields(&unknown)->AddLengthDelimited(kOfALaterVersion)->assign("x");
  pb::Command read;
  ASSERT_TRUE(sm::ParseCommand(sm::Serialize(command), read));
  const meta::TxnOp& none = *read.transaction().if_then().rbegin();
  EXPECT_TRUE(none.GetReflection()->GetUnknownFields(none).empty());
}

TEST(LaterOperations, AreIgnoredInAnEntryFromANodeThatDidNotKnowThem) {
  for (const char* transaction :
       {"Txn then [delete_first prefix \"p/\"]", "Txn condition [a seq EQ 1] else [delete_first prefix \"p/\"]",
        "Txn operations [{always → delete_first prefix \"p/\"}]", "KvTxn [{always → delete_first prefix \"p/\"}]"}) {
    const pb::Command command = *ParseEntry("T0: " + std::string(transaction)).command;
    pb::Command read;
    ASSERT_TRUE(sm::ParseCommand(command.SerializeAsString(), read));
    EXPECT_TRUE(sm::AnyOperation(command, sm::IsLaterOperation)) << transaction;
    EXPECT_TRUE(sm::AnyOperation(read, [](const meta::TxnOp& operation) {
      return operation.request_case() == meta::TxnOp::REQUEST_NOT_SET;
    })) << transaction;
  }
}

// Returns one command for each cascade operation. All have a time, and `delete_first`, which release 7 knows.
std::vector<pb::Command> WithCascadeOperations() {
  std::vector<pb::Command> commands(3, WithLaterOperation());
  commands[0].mutable_transaction()->add_else_then()->mutable_enable_cascade();
  commands[1].mutable_transaction()->add_else_then()->mutable_put_cascade_key();
  commands[2].mutable_transaction()->add_else_then()->mutable_put_sequential()->mutable_owner();
  return commands;
}

TEST(CascadeOperations, MakeAnEntryThatRelease7StopsAt) {
  for (const pb::Command& command : WithCascadeOperations()) {
    const std::string payload = sm::Serialize(command);
    EXPECT_FALSE(payload.starts_with(sm::Serialize(WithLaterOperation()).substr(0, 2))) << "the tag that it knows";
    pb::Command read;
    ASSERT_TRUE(read.ParseFromString(payload));
    EXPECT_EQ(read.cmd_case(), pb::Command::CMD_NOT_SET);
    ASSERT_TRUE(sm::ParseCommand(payload, read));
    EXPECT_EQ(read.SerializeAsString(), command.SerializeAsString());
    EXPECT_EQ(sm::PeekTime(payload), command.time_ms());
  }
}

TEST(CascadeOperations, AreIgnoredInAnEntryFromANodeThatDidNotKnowThem) {
  for (const pb::Command& command : WithCascadeOperations()) {
    pb::LaterCommand of_release_7;
    *of_release_7.mutable_command() = command;
    for (const std::string& payload : {command.SerializeAsString(), of_release_7.SerializeAsString()}) {
      pb::Command read;
      ASSERT_TRUE(sm::ParseCommand(payload, read));
      EXPECT_FALSE(sm::AnyOperation(read, sm::IsCascadeOperation));
      EXPECT_EQ(read.transaction().else_then(0).has_put_sequential(),
                command.transaction().else_then(0).has_put_sequential());
    }
  }
}

}  // namespace
}  // namespace metasrv::testing
