// Tests the tables of `top`: the sketches against exact models, and the path from the calls on several nodes to JSON.
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>
#include <malloc.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "peer.pb.h"
#include "server/knobs.h"
#include "server/top_service/render.h"
#include "server/top_service/tracker.h"
#include "server/top_service/wire.h"

namespace metasrv::server::top {
namespace {

using Json = nlohmann::json;
using Names = std::vector<std::string>;

constexpr ClusterId kCluster{7};
constexpr access::Setup kOpen{.admin_callers_reach_clients = true};

RC_GTEST_PROP(SpaceSaving, KeepsEveryHeavyNameAndUndercountsByAtMostItsShare, ()) {
  constexpr std::size_t kCapacity = 8;
  SpaceSaving<kCapacity> sketch;
  for (int round = 0; round < 2; ++round) {
    sketch.Clear();
    std::map<std::string, std::uint64_t> exact;
    std::uint64_t total = 0;
    const auto number = rc::gen::oneOf(rc::gen::inRange(0U, 3U), rc::gen::inRange(0U, 60U));
    const auto item = rc::gen::pair(number, rc::gen::inRange(1U, 9U));
    for (const auto& [name, weight] :
         *rc::gen::scale(3, rc::gen::container<std::vector<std::pair<unsigned, unsigned>>>(item))) {
      sketch.Add(std::to_string(name), weight);
      exact[std::to_string(name)] += weight;
      total += weight;
    }
    std::map<std::string, std::uint64_t> counted;
    for (const auto& entry : sketch.entries()) RC_ASSERT(counted.emplace(entry.name, entry.count).second);
    RC_ASSERT(counted.size() == std::min(exact.size(), kCapacity));
    const std::uint64_t slack = exact.size() <= kCapacity ? 0 : total / kCapacity;
    for (const auto& [name, weight] : exact) {
      RC_ASSERT(counted[name] <= weight);
      RC_ASSERT(weight - counted[name] <= slack);
    }
  }
}

RC_GTEST_PROP(Stats, GiveTheP99OfMergedSetsWithinAQuarter, ()) {
  const auto micros = rc::gen::mapcat(rc::gen::inRange(1, 28), [](int bits) {
    return rc::gen::resize(100, rc::gen::inRange<std::int64_t>(0, std::int64_t{1} << bits));
  });
  auto all = *rc::gen::scale(5, rc::gen::nonEmpty(rc::gen::container<std::vector<std::int64_t>>(micros)));
  Stats halves[2];
  for (std::size_t i = 0; i < all.size(); ++i) halves[i % 2].AddCalls(Duration::Micros(all[i]), true, 1);
  halves[0].Merge(halves[1]);
  std::ranges::sort(all);
  const std::int64_t exact = all[(all.size() * 99 + 99) / 100 - 1];
  RC_ASSERT(halves[0].P99().micros() >= exact);
  RC_ASSERT(halves[0].P99().micros() <= exact + std::max<std::int64_t>(exact / 4, 16));
}

TEST(Sampler, SamplesFewOfManyCallsAndEstimatesTheirNumber) {
  Sampler sampler;
  double estimate = 0;
  std::uint64_t samples = 0;
  for (int call = 0; call < 200'000; ++call) {
    const std::uint32_t weight = sampler.Draw();
    estimate += weight;
    samples += weight > 0 ? 1 : 0;
  }
  EXPECT_NEAR(estimate, 200'000, 15'000);
  EXPECT_LT(samples, 8 * knobs.top_sample_step);
  sampler.StartSecond();
  for (std::uint64_t call = 0; call < knobs.top_sample_step; ++call) ASSERT_EQ(sampler.Draw(), 1U);
}

template <class Message>
Message FromText(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

// Returns the keys of a write. The key of a failed condition ends with "!".
Names KeysOf(const std::string& command, const std::string& reply) {
  CallKeys keys;
  keys.Reset(CallKeys::kKeysMax);
  keys.AddWrite(FromText<pb::Command>(command));
  keys.SetApplied(FromText<pb::AppliedState>(reply));
  Names names;
  for (std::size_t i = 0; i < keys.size(); ++i)
    names.emplace_back(keys[i]).append(i < keys.failed_conditions() ? "!" : "");
  return names;
}

TEST(CallKeys, AreDistinctAndMarkFailedConditionsInEveryKindOfWrite) {
  const char* const plain = R"(transaction { condition { key: "a" } if_then { put { key: "b" } }
                                             if_then { delete { key: "a" } } else_then { get { key: "c" } } })";
  EXPECT_EQ(KeysOf(plain, "transaction { success: true }"), (Names{"a", "b", "c"}));
  EXPECT_EQ(KeysOf(plain, "transaction {}"), (Names{"a!", "b", "c"}));
  const char* const branches = R"(transaction { operations { predicate { sub_expressions { conditions { key: "a" } } }
                                                             operations { delete_by_prefix { prefix: "p/" } } } })";
  EXPECT_EQ(KeysOf(branches, R"(transaction { success: true execution_path: "operation:0" })"), (Names{"a", "p/"}));
  EXPECT_EQ(KeysOf(branches, R"(transaction { success: true execution_path: "then" })"), (Names{"a!", "p/"}));
  const char* const kv = R"(kv_transaction { branches { predicate { any { children { leaf { key: "a" } } } } }
                                             branches { operations { fetch_increase_u64 { key: "n" } } } })";
  EXPECT_EQ(KeysOf(kv, "kv_transaction { executed_branch: 0 }"), (Names{"a", "n"}));
  EXPECT_EQ(KeysOf(kv, "kv_transaction { executed_branch: 1 }"), (Names{"a!", "n"}));
  EXPECT_EQ(KeysOf(kv, "kv_transaction {}"), (Names{"a!", "n"}));
  EXPECT_EQ(KeysOf(R"(upsert_kv { key: "a" seq { exact: 0 } })", "kv {}"), Names{"a"});
  EXPECT_EQ(KeysOf(R"(upsert_kv { key: "a" seq { exact: 0 } })", "kv { prev { seq: 3 } }"), Names{"a!"});
  EXPECT_EQ(KeysOf(R"(upsert_kv { key: "a" seq { ge: 1 } })", "kv {}"), Names{"a!"});
  EXPECT_EQ(KeysOf(R"(upsert_kv { key: "a" seq { any {} } })", "kv { prev { seq: 3 } }"), Names{"a"});
}

TEST(CallKeys, AreBoundedInNumberAndLength) {
  Names many;
  for (int i = 0; i < 100; ++i) many.push_back(std::to_string(i) + std::string(10'000, 'k'));
  CallKeys keys;
  keys.Reset(CallKeys::kKeysMax);
  keys.AddRead(many);
  ASSERT_EQ(keys.size(), CallKeys::kKeysMax);
  EXPECT_EQ(keys[15], many[15].substr(0, CallKeys::kKeyBytesMax));
}

// One node's tracker, with a clock that the test advances.
struct TrackedNode {
  TrackedNode() { tracker.Tick(now); }

  void Pass(int seconds) {
    for (int i = 0; i < seconds; ++i) tracker.Tick(now = now + Duration::Seconds(1));
  }
  CallId Start(const Names& keys, const std::string& host) {
    const CallId id = tracker.Start(CallName::kGet, {"root", host + ":" + std::to_string(++port), "query"}, 10);
    tracker.Read(id, CallName::kMGet, keys);
    return id;
  }
  void End(CallId id, Duration took = Duration::Millis(1)) {
    tracker.Sent(id, 100);
    tracker.End({.ok = true, .took = took, .at = now, .id = id});
  }
  // Returns the node's summary after encoding and parsing, as another member receives it.
  [[nodiscard]] MemberSummary Report(std::uint64_t id) const {
    const std::string reply = SummaryReply(kCluster, NodeId(id), tracker.Summarize(now, WallMillis(1'000'000)));
    return {NodeId(id), ParseSummaryReply(kCluster, NodeId(id), reply)};
  }
  [[nodiscard]] Json Top() const { return Json::parse(ClusterJson({Report(1)}, KeyNames::kShown, kOpen)); }

  Tracker tracker;
  Instant now;
  int port = 0;
};

TEST(Top, NamesAHotKeyItsClientAndTheSlowestCallAmongTenThousandKeysAndClients) {
  TrackedNode node;
  for (int i = 0; i < 30'000; ++i) {
    const std::string other = std::to_string(i % 10'000);
    node.End(node.Start({"cold/" + other}, "host" + other), Duration::Millis(i == 29'000 ? 900 : 1));
    if (i % 50 == 0) node.End(node.Start({"cold/" + other, "hot/key"}, "planted"));
  }
  const Json top = node.Top();
  EXPECT_EQ(top["sampled"], true);
  EXPECT_EQ(top["calls"][0]["count"], 30'600);
  EXPECT_EQ(top["keys"][0]["name"], "hot/key");
  EXPECT_EQ(top["keys"][0]["client"], "root@planted");
  EXPECT_NEAR(top["keys"][0]["count"].get<double>(), 600, 300);
  EXPECT_EQ(top["clients"][0]["name"], "root@planted");
  EXPECT_EQ(top["prefixes"][0]["name"], "cold/");
  EXPECT_NEAR(top["prefixes"][0]["count"].get<double>(), 30'600, 3'000);
  EXPECT_EQ(top["slowest"][0]["key"], "cold/9000");
  EXPECT_EQ(top["slowest"][0]["query_id"], "query");
}

TEST(Top, AddsUpTheNodesAndNamesThoseThatAreMissing) {
  TrackedNode first;
  TrackedNode second;
  first.End(first.Start({"a/1", "a/2"}, "x"));
  for (int i = 0; i < 3; ++i) second.End(second.Start({"a/1"}, "y"), Duration::Millis(8));
  first.Pass(2);
  const std::vector<MemberSummary> members = {first.Report(1), second.Report(2), {NodeId(3), std::unexpected("down")}};
  const Json top = Json::parse(ClusterJson(members, KeyNames::kShown, kOpen));
  EXPECT_EQ(top["missing"], Json::parse(R"([{"node":3,"reason":"down"}])"));
  EXPECT_EQ(top["sampled"], false);
  EXPECT_EQ(top["prefixes"], Json::parse(R"([{"name":"a/","count":4,"errors":0,"per_second":2,"p99_ms":8,
      "received_bytes_per_second":20,"sent_bytes_per_second":200,"client":"root@y","client_share":0.75}])"));
  EXPECT_EQ(top["slowest"][0]["node"], 2);
  EXPECT_FALSE(ClusterJson(members, KeyNames::kHidden, kOpen).contains("a/"));
}

TEST(Top, ForgetsACallAfterAMinute) {
  TrackedNode node;
  node.End(node.Start({"old"}, "x"));
  node.Pass(59);
  EXPECT_EQ(node.Top()["slowest"][0]["time_ms"], 1'000'000 - 59'000);
  EXPECT_EQ(node.Top()["keys"].size(), 1U);
  node.Pass(1);
  const Json top = node.Top();
  EXPECT_EQ(top["seconds"], 50);
  for (const char* table : {"calls", "clients", "prefixes", "keys", "slowest"}) EXPECT_EQ(top[table], Json::array());
}

TEST(Top, CountsCallsBeyondItsSlotsAndIgnoresALateEventForAReusedSlot) {
  TrackedNode node;
  const CallId ended = node.Start({"first"}, "x");
  node.End(ended);
  std::vector<CallId> open = {node.Start({"second"}, "x")};
  node.tracker.Sent(ended, 5'000);
  while (open.size() < 4096 + 5) open.push_back(node.Start({}, "x"));
  for (const CallId id : open) node.End(id);
  const Summary summary = *node.Report(1).summary;
  EXPECT_EQ(summary.keys.at("second").stats.sent_bytes, 100U);
  EXPECT_EQ(summary.calls.at("mget").count, 4096U + 1);
  EXPECT_EQ(summary.calls.at("get").count, 5U);
}

TEST(Top, TakesNoSummaryFromAnotherNodeOrAMalformedReply) {
  const auto error_of = [](const std::string& report) {
    pb::ForwardReply reply;
    reply.set_report(report);
    return ParseSummaryReply(kCluster, NodeId(1), reply.SerializeAsString()).error();
  };
  EXPECT_TRUE(error_of("").contains("malformed"));
  EXPECT_TRUE(error_of(R"({"version":"1"})").contains("malformed"));
  EXPECT_TRUE(error_of(R"({"top":{"cluster":8,"node":1}})").contains("another node"));
  EXPECT_TRUE(error_of(R"({"top":{"cluster":7,"node":1,"span_us":"x"}})").contains("malformed"));
  pb::ForwardRequest request;
  EXPECT_TRUE(request.ParseFromString(SummaryRequest()) && request.has_report());
}

TEST(Top, StaysWithinItsShareOfMemory) {
  constexpr std::size_t kWindowsBytes = std::size_t{5} << 20U;
  const auto heap_bytes = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
  for (const std::size_t share : {std::size_t{1} << 20U, Tracker::kBytesMax}) {
    const std::size_t before = heap_bytes();
    Tracker tracker(share);
    Instant now;
    int number = 0;
    const auto start = [&] {
      if (number % 16 == 0) tracker.Tick(now = now + Duration::Seconds(1));
      const std::string address = "[2001:db8:1111:2222:3333:4444:5555:" + std::to_string(number++) + "]:50000";
      const CallId id = tracker.Start(CallName::kGet, {"root", address, std::string(128, 'q')}, 10);
      Names keys;
      for (int i = 0; i < 16; ++i) keys.push_back(std::to_string(number * 16 + i) + std::string(240, 'k'));
      tracker.Read(id, CallName::kMGet, keys);
      return id;
    };
    for (int i = 0; i < 1000; ++i) tracker.End({.id = start()});
    for (int i = 0; i < 5000; ++i) start();
    EXPECT_LE(heap_bytes(), before + kWindowsBytes + share);
  }
}

}  // namespace
}  // namespace metasrv::server::top
