// Tests that input is measured against its limits before it is decoded.
#include <gtest/gtest.h>

#include <random>
#include <string>

#include "config/config.h"
#include "json/request_json.h"
#include "peer.pb.h"
#include "server/api/input/decode.h"

namespace metasrv::server {
namespace {

constexpr RequestLimits kTwoOfEach{.txn_operations_max = 2,
                                   .txn_conditions_max = 2,
                                   .txn_expressions_max = 2,
                                   .txn_branches_max = 2,
                                   .read_keys_max = 2};

std::string Repeated(const std::string& text, std::size_t count) {
  std::string all;
  while (count-- > 0) all += text;
  return all;
}

// Returns the error for `message`, or an empty string if the message is within the limits.
std::string RefusalOf(const google::protobuf::Message& message, const RequestLimits& limits = kTwoOfEach) {
  const auto cost = Measure(message.SerializeAsString(), message.GetDescriptor(), limits);
  return cost ? "" : cost.error().text;
}

Decoded<DecodeCost> MeasureTransaction(const std::string& bytes) {
  return Measure(bytes, meta::TxnRequest::descriptor(), {});
}

TEST(WireScan, CountsTheOperationsOfAllBranches) {
  meta::TxnRequest txn;
  txn.add_operations()->add_operations();
  txn.add_if_then();
  EXPECT_EQ(RefusalOf(txn), "");
  txn.add_else_then();
  txn.add_else_then();
  EXPECT_EQ(RefusalOf(txn),
            "the transaction has 4 operations, at most 2 are allowed: split or shorten it, or raise "
            "`grpc_limits.txn_operations_max`");
  EXPECT_EQ(RefusalOf(txn, {.txn_operations_max = 0}), "");
}

TEST(WireScan, NamesTheLimitOfBranchesConditionsAndExpressions) {
  meta::KvTransactionRequest fits;
  auto& predicate = *fits.add_branches()->mutable_predicate();
  predicate.add_conditions();
  predicate.add_sub_expressions()->add_conditions();
  fits.add_branches();
  EXPECT_EQ(RefusalOf(fits), "");
  auto request = fits;
  request.add_branches();
  EXPECT_TRUE(RefusalOf(request).contains("`grpc_limits.txn_branches_max`"));
  request = fits;
  request.mutable_branches(0)->mutable_predicate()->add_conditions();
  EXPECT_TRUE(RefusalOf(request).contains("`grpc_limits.txn_conditions_max`"));
  request = fits;
  request.mutable_branches(1)->mutable_predicate();
  EXPECT_TRUE(RefusalOf(request).contains("`grpc_limits.txn_expressions_max`"));
}

TEST(WireScan, RefusesAWriteWhoseCopiesWouldNotFitIntoTheBudget) {
  meta::TxnRequest txn;
  txn.add_if_then()->mutable_put()->set_value(std::string(100, 'v'));
  EXPECT_EQ(RefusalOf(txn, {.request_bytes_max = 106}), "");
  EXPECT_TRUE(RefusalOf(txn, {.request_bytes_max = 105}).contains("`memory_budget`"));
}

TEST(WireScan, LimitsUnknownAndDuplicateFieldsButAllowsSomeInEachOperation) {
  const std::string unknown("\x78\x00", 2);
  EXPECT_TRUE(MeasureTransaction(Repeated(unknown, 10'000)));
  EXPECT_TRUE(MeasureTransaction(Repeated("\x12\x04" + unknown + unknown, 100'000)));
  for (const std::string& bytes : {Repeated(unknown, 10'001), "\x7b" + Repeated(unknown, 10'001) + "\x7c",
                                   "\x12\x80\x80\x02" + Repeated(std::string("\x0a\x00\x12\x00", 4), 8192)}) {
    EXPECT_TRUE(MeasureTransaction(bytes).error().text.contains("unknown or duplicate fields"));
  }
}

TEST(WireScan, AllowsExactlyTheDepthThatProtobufParses) {
  meta::TxnRequest txn;
  auto* expression = txn.add_operations()->mutable_predicate();
  for (int depth = 2; depth < 105; ++depth, expression = expression->add_sub_expressions()) {
    const std::string bytes = txn.SerializeAsString();
    EXPECT_EQ(MeasureTransaction(bytes).has_value(), meta::TxnRequest().ParseFromString(bytes)) << depth;
  }
  EXPECT_TRUE(RefusalOf(txn, {}).contains("nests deeper than the limit of 100 levels"));
}

TEST(WireScan, RefusesNothingThatProtobufParses) {
  meta::TxnRequest txn;
  txn.add_condition()->set_seq(1U << 20U);
  txn.add_if_then()->mutable_put()->set_value("value");
  txn.add_operations()->mutable_predicate()->add_sub_expressions()->add_conditions()->set_key("k");
  std::mt19937 random(1);
  std::size_t parsed = 0;
  for (int i = 0; i < 50'000; ++i) {
    std::string bytes = txn.SerializeAsString() + "\x7b\x08\x01\x7c";
    for (int changes = 0; changes < 2; ++changes) bytes[random() % bytes.size()] = static_cast<char>(random());
    const google::protobuf::LogSilencer silencer;
    if (!meta::TxnRequest().ParseFromString(bytes)) continue;
    ++parsed;
    ASSERT_TRUE(MeasureTransaction(bytes)) << testing::PrintToString(bytes);
  }
  EXPECT_GT(parsed, 1000U);
}

TEST(WireScan, LooksIntoTheCommandThatAPeerForwards) {
  pb::ForwardRequest request;
  auto& children =
      *request.mutable_write()->mutable_kv_transaction()->add_branches()->mutable_predicate()->mutable_all();
  for (int i = 0; i < 20'000; ++i) children.add_children();
  pb::PeerFrame frame;
  frame.set_data(request.SerializeAsString());
  EXPECT_TRUE(RefusalOf(frame).contains("empty predicates"));
}

class CountingExecutor final : public io::Executor {
 public:
  void Run(io::Closure work, io::Closure then) override {
    ++runs;
    work();
    then();
  }
  int runs = 0;
};

class JsonInput : public testing::Test {
 protected:
  std::string RefusalOf(const std::string& body, const RequestLimits& limits = kTwoOfEach) {
    std::string text = "not answered";
    DecodeJson(executor_, std::make_shared<std::atomic<bool>>(), R"({"forward_to_leader":1,"body":)" + body + "}",
               limits, json::ParseForwardRequest, net::Code::kInvalidArgument,
               [&](const auto& decoded) { text = decoded ? "" : decoded.error().text; });
    return text;
  }

  CountingExecutor executor_;
};

TEST_F(JsonInput, IsCountedWhileItIsParsed) {
  EXPECT_EQ(RefusalOf(R"({"MGetKV":{"keys":["a","b"]}})"), "");
  EXPECT_TRUE(RefusalOf(R"({"MGetKV":{"keys":["a","b","c",broken]}})").contains("`grpc_limits.read_keys_max`"));
  const std::string get = R"({"request":{"Get":{"key":"k"}}})";
  EXPECT_TRUE(RefusalOf(R"({"Write":{"cmd":{"Transaction":{"condition":[],"else_then":[],"if_then":[)" +
                        Repeated(get + ",", 2) + get + "]}}}}")
                  .contains("`grpc_limits.txn_operations_max`"));
  EXPECT_TRUE(RefusalOf(R"("Ping","x":[)" + Repeated("0,", 10'000) + "0]").contains("unknown or duplicate fields"));
  EXPECT_EQ(executor_.runs, 0);
}

TEST_F(JsonInput, ThatIsLongIsParsedOffTheLoopIfTheBudgetAllowsIt) {
  const std::string get = R"({"GetKV":{"key":")" + std::string(1'000'000, 'k') + R"("}})";
  EXPECT_TRUE(RefusalOf(get, {.request_bytes_max = 1'000'000}).contains("`memory_budget`"));
  EXPECT_EQ(RefusalOf(get), "");
  EXPECT_EQ(executor_.runs, 1);
}

TEST(TomlInput, WithTooManyKeyPartsOrValuesIsRefusedBeforeItIsParsed) {
  config::Config config;
  const std::string key = Repeated("a.", 200'000) + "a";
  for (const std::string& text :
       {key + " = 1", "[" + key + "]", "x = {" + key + " = 1}", Repeated("\"a\".", 99) + "a = 1",
        "x = \"\"\"\"a\"\"\"\"\n" + key + " = 1", "x = '\\'\n" + key + " = 1"}) {
    EXPECT_TRUE(config::ApplyToml(text, config).error().contains("more than 16 dotted parts")) << text.substr(0, 20);
  }
  EXPECT_TRUE(
      config::ApplyToml("x = [" + Repeated("1,", 200'000) + "]", config).error().contains("100000 keys and values"));
  EXPECT_FALSE(config::ApplyToml("x = " + Repeated("[", 1000), config));
}

TEST(TomlInput, MayHaveDotsInStringsCommentsAndNumbers) {
  config::Config config;
  const std::string dots(40, '.');
  EXPECT_TRUE(config::ApplyToml(
      "# " + dots + "\na = \"\\\"" + dots + "\"\nb = '''\n" + dots + "'''\nc = [" + Repeated("1.5,", 40) + "]",
      config));
}

}  // namespace
}  // namespace metasrv::server
