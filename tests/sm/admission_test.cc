#include "sm/admission.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace metasrv::testing {
namespace {

constexpr const char* kReservedReason = " source: keys under __fd_cascade/ are reserved for cascade links";

// Returns the refusal of a command in protobuf's text format, without its first word.
std::string RefusalOf(const std::string& text) {
  pb::Command command;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &command)) << text;
  const std::string refusal = sm::WhyNotAdmitted(command).transform(&sm::InvalidWrite::Text).value_or("admitted");
  const std::string word = "InvalidArgument: ";
  return refusal.starts_with(word) ? refusal.substr(word.size()) : refusal;
}

std::string RefusalOfOperation(const std::string& operation) {
  return RefusalOf("transaction { else_then { " + operation + " } }");
}

TEST(Admission, RefusesEveryWriteOfAReservedKey) {
  const std::pair<std::string, std::string> rows[] = {
      {"put { key: '__fd_cascade/' }", R"(Put "__fd_cascade/")"},
      {"delete { key: '__fd_cascade/2/a' }", R"(Delete "__fd_cascade/2/a")"},
      {R"(fetch_increase_u64 { key: '__fd_cascade/"\n' })", R"(FetchIncreaseU64 "__fd_cascade/\"\n")"},
      {"delete_by_prefix { }", R"(DeleteByPrefix "")"},
      {"delete_by_prefix { prefix: '__fd_' }", R"(DeleteByPrefix "__fd_")"},
      {"delete_by_prefix { prefix: '__fd_cascade/2' }", R"(DeleteByPrefix "__fd_cascade/2")"},
      {"delete_first { prefix: '_' limit: 1 }", R"(DeleteFirst "_")"},
      {"put_sequential { prefix: '__fd_cascade/' sequence_key: '__fd_cascade/n' }",
       R"(PutSequential prefix "__fd_cascade/")"},
      {"put_sequential { sequence_key: '__fd_cascade/n' }", R"(PutSequential sequence_key "__fd_cascade/n")"},
      {"put_sequential { owner { key: '__fd_cascade/o' } }", R"(PutSequential owner "__fd_cascade/o")"},
      {"enable_cascade { owner { key: '__fd_cascade/o' match_seq: 0 } }", R"(EnableCascade owner "__fd_cascade/o")"},
      {"put_cascade_key { target { key: '__fd_cascade/a' } owner { } }", R"(PutCascadeKey target "__fd_cascade/a")"}};
  for (const auto& [operation, subject] : rows) EXPECT_EQ(RefusalOfOperation(operation), subject + kReservedReason);
  EXPECT_EQ(RefusalOf("upsert_kv { key: '__fd_cascade/a' value { delete { } } }"),
            std::string(R"(UpsertKV "__fd_cascade/a")") + kReservedReason);
}

TEST(Admission, LetsThroughReadsOfLinksAndWritesOfSimilarKeys) {
  for (const char* operation : {"get { key: '__fd_cascade/2/a' }", "put { key: '__fd_cascade' }", "put { key: '' }",
                                "delete_by_prefix { prefix: '__fd_cascadex' }",
                                "delete_by_prefix { prefix: '__fd_table/' }", "put_sequential { prefix: '__fd_' }",
                                "put_cascade_key { target { key: 'a' match_seq: 0 } owner { key: 'o' } }"}) {
    EXPECT_EQ(RefusalOfOperation(operation), "admitted") << operation;
  }
}

TEST(Admission, NamesTheFirstFaultOfACascadeOperation) {
  const std::pair<std::string, std::string> rows[] = {
      {"enable_cascade { }", "EnableCascade source: owner is missing"},
      {"enable_cascade { owner { } }", "EnableCascade source: owner key is empty"},
      {"put_sequential { owner { } }", "PutSequential source: owner key is empty"},
      {"put_cascade_key { }", "PutCascadeKey source: target is missing"},
      {"put_cascade_key { target { } }", "PutCascadeKey source: owner is missing"},
      {"put_cascade_key { target { } owner { } }", "PutCascadeKey source: target key is empty"},
      {"put_cascade_key { target { key: 'a' } owner { key: 'a' match_seq: 0 } }",
       R"(PutCascadeKey source: owner "a" with match_seq=0 must not exist, but an owner must exist)"},
      {"put_cascade_key { target { key: 'é' } owner { key: 'é' } }",
       R"(PutCascadeKey source: target and owner are the same key "é")"}};
  for (const auto& [operation, refusal] : rows) EXPECT_EQ(RefusalOfOperation(operation), refusal);
}

TEST(Admission, ReportsAnUnknownOperationFirstAndThenFollowsTheOrderOfTheBranches) {
  const std::string faults = "if_then { enable_cascade { } } operations { operations { put_cascade_key { } } }";
  EXPECT_EQ(RefusalOf("transaction { " + faults + " }"), "PutCascadeKey source: target is missing");
  EXPECT_EQ(RefusalOf("transaction { else_then { } " + faults + " }"),
            "TxnOp has no request: the operation is not known to this server");
  EXPECT_EQ(RefusalOf("upsert_kv { key: '__fd_cascade/a' value { as_is { } } }"),
            R"(upsert of key "__fd_cascade/a" source: Operation::AsIs is no longer supported)");
}

TEST(Admission, KeepsTheMessageShortForALongKey) {
  EXPECT_LT(RefusalOfOperation("put { key: '__fd_cascade/" + std::string(100'000, 'x') + "' }").size(), 2000U);
}

}  // namespace
}  // namespace metasrv::testing
