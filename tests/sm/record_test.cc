#include "sm/record.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdint>
#include <optional>
#include <string>

#include "log.pb.h"
#include "sm/layout.h"

namespace metasrv::testing {
namespace {

void AssertHolds(const sm::Record& record, const meta::SeqV& expected) {
  RC_ASSERT(record.stored() == expected.SerializeAsString());
  RC_ASSERT(record.seq() == expected.seq());
  RC_ASSERT(std::string(record.data()) == expected.data());
  RC_ASSERT(record.head().expiry_ms.has_value() == expected.meta().has_expire_at());
  RC_ASSERT(record.head().expiry_ms.value_or(0) == sm::ExpireMillis(expected.meta().expire_at()));
}

// Returns random data whose length lies at the boundaries of one-byte and two-byte varints.
std::string Data() {
  const auto size = *rc::gen::element<std::size_t>(0, 1, 127, 128, 16'383, 16'384);
  return std::string(size, *rc::gen::arbitrary<char>());
}

std::uint64_t Number() { return *rc::gen::arbitrary<std::uint64_t>() * *rc::gen::element<std::uint64_t>(0, 1); }

RC_GTEST_PROP(Record, IsEncodedAsProtobufEncodesIt, (bool expires)) {
  meta::SeqV expected;
  expected.set_seq(Number());
  expected.set_data(Data());
  expected.mutable_meta()->set_proposed_at_ms(Number());
  const auto expire_at = expires ? std::optional(Number()) : std::nullopt;
  if (expire_at) expected.mutable_meta()->set_expire_at(*expire_at);
  AssertHolds(sm::Record(expected.seq(), expected.data(), expire_at, expected.meta().proposed_at_ms()), expected);
}

RC_GTEST_PROP(Record, KeepsAnImportedRowWhicheverFieldsItLacks, (bool has_meta, bool expires)) {
  meta::SeqV expected;
  expected.set_seq(Number());
  expected.set_data(Data());
  if (has_meta) expected.mutable_meta();
  if (expires) expected.mutable_meta()->set_expire_at(Number());
  AssertHolds(sm::Record(expected.SerializeAsString()), expected);
}

TEST(EncodedReplies, HaveTheFieldsOfTheRepliesThatClientsRead) {
  const auto fields_of = [](const google::protobuf::Descriptor* message) {
    std::string text;
    for (int i = 0; i < message->field_count(); ++i) {
      const google::protobuf::FieldDescriptor& field = *message->field(i);
      const std::string type = field.message_type() != nullptr ? "bytes" : field.type_name();
      text +=
          type + " " + field.name() + " = " + std::to_string(field.number()) + (field.has_presence() ? "?\n" : "\n");
    }
    return text;
  };
  EXPECT_EQ(fields_of(pb::EncodedTxnReply::descriptor()), fields_of(meta::TxnReply::descriptor()));
  EXPECT_EQ(fields_of(pb::EncodedKvTxnReply::descriptor()), fields_of(meta::KvTransactionReply::descriptor()));
}

}  // namespace
}  // namespace metasrv::testing
