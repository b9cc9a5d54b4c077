#include "sm/validate.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <functional>
#include <string>

namespace metasrv::sm {
namespace {

pb::Command NestedTransaction(int depth) {
  pb::Command command;
  meta::BooleanExpression* expression = command.mutable_transaction()->add_operations()->mutable_predicate();
  for (int level = 1; level < depth; ++level) expression = expression->add_sub_expressions();
  return command;
}

pb::Command NestedKvTransaction(int depth, bool with_condition = false) {
  pb::Command command;
  pb::Predicate* predicate = command.mutable_kv_transaction()->add_branches()->mutable_predicate();
  for (int level = 1; level < depth; ++level) predicate = predicate->mutable_all()->add_children();
  if (with_condition) predicate->mutable_all()->add_children()->mutable_leaf();
  return command;
}

TEST(Validate, AcceptsWhatTheStateMachineCanApply) {
  pb::Command upsert;
  upsert.mutable_upsert_kv()->mutable_value()->mutable_delete_();
  EXPECT_EQ(WhyInvalid(upsert), std::nullopt);
  EXPECT_EQ(WhyInvalid(NestedTransaction(kPredicateDepthMax)), std::nullopt);
  EXPECT_EQ(WhyInvalid(NestedKvTransaction(kPredicateDepthMax)), std::nullopt);
  EXPECT_EQ(WhyInvalid(NestedKvTransaction(kPredicateDepthMax, true)), std::nullopt) << "a condition is no level";
}

TEST(Validate, RefusesCommandsThatSayNothing) {
  EXPECT_TRUE(WhyInvalid(pb::Command()).has_value());
  pb::Command upsert;
  upsert.mutable_upsert_kv()->set_key("k");
  EXPECT_EQ(WhyInvalid(upsert), "the upsert of 'k' has no operation");
}

TEST(Validate, RefusesANodePortThatABackupCouldNotHold) {
  pb::Command command;
  command.mutable_add_node()->set_node_id(3);
  command.mutable_add_node()->mutable_node()->set_port(65535);
  EXPECT_EQ(WhyInvalid(command), std::nullopt);
  command.mutable_add_node()->mutable_node()->set_port(65536);
  EXPECT_EQ(WhyInvalid(command), "node 3 has the Raft port 65536; ports end at 65535");
}

TEST(Validate, RefusesPredicatesThatNestDeeperThanClientsCanSendThem) {
  EXPECT_TRUE(WhyInvalid(NestedTransaction(kPredicateDepthMax + 1)).has_value());
  EXPECT_TRUE(WhyInvalid(NestedKvTransaction(kPredicateDepthMax + 1)).has_value());
}

// Puts a text that is not UTF-8 into one field of `message` after the other, and calls `visit` each time.
void SpoilEachText(google::protobuf::Message& message, const std::function<void(const std::string& field)>& visit) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const google::protobuf::FieldDescriptor* field = message.GetDescriptor()->field(i);
    if (field->type() == google::protobuf::FieldDescriptor::TYPE_STRING) {
      reflection.SetString(&message, field, "m\xfcller");
      visit(field->full_name());
      reflection.ClearField(&message, field);
    } else if (field->type() == google::protobuf::FieldDescriptor::TYPE_MESSAGE && !field->is_repeated()) {
      SpoilEachText(*reflection.MutableMessage(&message, field), visit);
      reflection.ClearField(&message, field);
    }
  }
}

// What is written and can not be read again would stop every node at that entry. The texts of transactions come from a
// client's message, whose parser has judged them.
TEST(Validate, RefusesEveryTextThatCouldBeAppendedButNeverReadAgain) {
  std::size_t texts = 0;
  pb::Command command;
  SpoilEachText(command, [&](const std::string& field) {
    const bool has_command = command.cmd_case() != pb::Command::CMD_NOT_SET;
    if (!has_command) command.mutable_remove_node();
    ++texts;
    pb::Command read;
    EXPECT_FALSE(read.ParseFromString(command.SerializeAsString())) << field;
    const auto reason = WhyInvalid(command);
    ASSERT_TRUE(reason.has_value()) << field;
    EXPECT_TRUE(reason->ends_with("is not UTF-8: 'm\\xfcller'")) << field << ": " << *reason;
    if (!has_command) command.clear_remove_node();
  });
  EXPECT_EQ(texts, 7U);
  command.mutable_add_node()->mutable_node()->set_addr("müller");
  EXPECT_EQ(WhyInvalid(command), std::nullopt);
}

}  // namespace
}  // namespace metasrv::sm
