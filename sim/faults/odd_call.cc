// Calls that the workload does not make: those that a node must refuse, those just within a limit, and status calls.
#include <algorithm>
#include <string>
#include <vector>

#include "backup/request_json.h"
#include "sim/faults/framework/fault.h"
#include "sim/workload/api_requests.h"

namespace metasrv::sim {
namespace {

constexpr Property kCallsEndAsSpecified = {
    "a call ends as the API says",
    "A call that breaks a rule or a limit is refused with its status, one within the limits is not, a status call "
    "shows the node's state, and a call ends at its deadline.",
    "grpc-api.md §1, §3, §8"};

using net::Code;

constexpr Duration kWatchDeadline = Duration::Millis(80);
// By then every connection has recovered from the faults.
constexpr Duration kOddCallsEnd = Duration::Seconds(3);
// Larger requests take too many events in small pieces.
constexpr std::uint64_t kOddCallPiecesMax = 500;

struct OddCall {
  ApiCall call;
  Code code = Code::kOk;
  std::string text = {};  // a part of the status text
  bool is_to_raft_port = false;
};

ApiCall CallOf(const char* method, const google::protobuf::Message& request) {
  return {.method = method, .messages = {request.SerializeAsString()}};
}

ApiCall WithHeader(ApiCall call, const char* name, const std::string& value) {
  call.headers.emplace_back(name, value);
  return call;
}

// Its only condition never holds, so it writes nothing.
meta::TxnRequest IdleTransaction() {
  meta::TxnRequest txn;
  txn.add_condition()->set_key("odd");
  return txn;
}

// `fill(txn, count)` makes a transaction with `count` of what `limit` counts.
void AddAroundLimit(std::uint64_t limit, const char* key, const auto& fill, std::vector<OddCall>& calls) {
  for (const std::uint64_t count : {limit, limit + 1}) {
    meta::TxnRequest txn = IdleTransaction();
    fill(txn, count);
    calls.push_back(
        {CallOf("Transaction", txn), count > limit ? Code::kInvalidArgument : Code::kOk, count > limit ? key : ""});
  }
}

void AddLimits(const server::RequestLimits& limits, std::vector<OddCall>& calls) {
  const auto add = [&](std::uint64_t limit, const char* key, auto fill) { AddAroundLimit(limit, key, fill, calls); };
  // The status quotes the key, and must encode it.
  add(limits.key_bytes_max, "the key 'é%41\n", [](meta::TxnRequest& txn, std::uint64_t count) {
    txn.add_if_then()->mutable_put()->set_key(std::string("é%41\n").append(count - 6, 'k'));
  });
  add(limits.value_bytes_max, "value_bytes_max", [](meta::TxnRequest& txn, std::uint64_t count) {
    txn.add_if_then()->mutable_put()->set_value(std::string(count, 'v'));
  });
  add(limits.txn_operations_max, "txn_operations_max", [](meta::TxnRequest& txn, std::uint64_t count) {
    while (count-- > 0) txn.add_if_then()->mutable_get()->set_key("odd");
  });
  add(limits.txn_conditions_max, "txn_conditions_max", [](meta::TxnRequest& txn, std::uint64_t count) {
    while (--count > 0) txn.add_condition()->set_key("odd");
  });
  add(limits.txn_branches_max, "txn_branches_max", [](meta::TxnRequest& txn, std::uint64_t count) {
    while (count-- > 0) txn.add_operations();
  });
}

std::vector<OddCall> MakeOddCalls(const RunOptions& options) {
  const meta::Empty empty;
  const ApiCall idle = CallOf("Transaction", IdleTransaction());
  const char* const request_id = "x-databend-meta-request-id";
  meta::WatchRequest watch;
  watch.set_key("odd");
  meta::WatchRequest backwards = watch;
  backwards.set_key_end("a");
  meta::RaftRequest no_json;
  no_json.set_data("{");
  meta::KeysLayoutRequest shallow;
  shallow.set_depth(1);
  meta::TxnRequest deep;
  auto* expression = deep.add_operations()->mutable_predicate();
  for (int depth = 0; depth < 100; ++depth) expression = expression->add_sub_expressions();
  std::vector<OddCall> calls = {
      {CallOf("NoSuchCall", empty), Code::kUnimplemented},
      {WithHeader(idle, "grpc-encoding", "gzip"), Code::kUnimplemented},
      {{.method = "Transaction"}, Code::kInternal, "no message"},
      {{.method = "Transaction", .messages = {"\xff"}}, Code::kInternal, "no valid TxnRequest"},
      {{.method = "KvGetMany", .messages = {"\xff"}}, Code::kInternal, "no valid KvGetManyRequest"},
      {CallOf("Transaction", deep), Code::kResourceExhausted, "nests"},
      {CallOf("KvApi", no_json), Code::kInternal},
      {CallOf("KvReadV1", no_json), Code::kInvalidArgument},
      {CallOf("Watch", backwards), Code::kInvalidArgument},
      {WithHeader(idle, request_id, "with blank"), Code::kInvalidArgument},
      {WithHeader(WithHeader(idle, request_id, "one"), request_id, "two"), Code::kInvalidArgument},
      {{.method = "Transaction", .messages = idle.messages, .credential = "Zm9yZ2Vk"}, Code::kUnauthenticated},
      {WithHeader(CallOf("Watch", watch), "grpc-timeout", "80m"), Code::kDeadlineExceeded},
      {WithHeader(CallOf("Watch", watch), "grpc-timeout", "80000u"), Code::kDeadlineExceeded},
      {CallOf("MemberList", empty)},
      {CallOf("SnapshotKeysLayout", empty)},
      {CallOf("SnapshotKeysLayout", shallow)},
      {{.method = "Transaction", .messages = {std::string(ApiMessageBytesMax(options) + 1, '\0')}},
       Code::kResourceExhausted,
       "are taken"},
  };
  AddLimits(ApiRequestLimits(options), calls);
  if (options.peer_streams != 0) {
    calls.push_back({CallOf("Forward", no_json), Code::kInvalidArgument, "", true});
  }
  if (options.peer_streams != 0 && options.peer_secret != 0) {
    calls.push_back({{.method = "Forward", .messages = {""}, .credential = "wrong"}, Code::kUnauthenticated, "", true});
  }
  const std::uint64_t piece = std::min(options.api_piece_bytes, options.api_buffer_bytes);
  std::erase_if(calls, [&](const OddCall& odd) {
    return !odd.call.messages.empty() && odd.call.messages.front().size() > kOddCallPiecesMax * piece;
  });
  return calls;
}

// The node could not serve the call, whatever it asked for.
bool IsOverloadOrOutage(const OddCall& odd, const net::CallEnd& end) {
  const std::string& text = end.status.text;
  if (!end.was_told || end.status.code == Code::kUnavailable) return true;
  if (odd.code == Code::kOk && end.status.code != Code::kInvalidArgument) return !end.status.ok();
  return text.contains("than it has memory for") || text.contains("calls open already");
}

class OddCalls final : public Fault {
 public:
  OddCalls(const FaultKind& kind, const FaultContext& context)
      : Fault(kind, context),
        calls_(MakeOddCalls(options_)),
        clients_(world_, cluster_.streams(), options_),
        tools_of_raft_port_(world_, options_, cluster_) {}

  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (open_ > 0 || !cluster_.Running(node)) return;
    tools_.Hit();
    ++open_;
    const OddCall& odd = calls_[tools_.Draw("which", 0, calls_.size() - 1)];
    ApiCall call = odd.call;
    call.operation = ++last_operation_;
    // Its deadline passes first, and must not make the node forget the other one.
    if (odd.code == Code::kDeadlineExceeded) {
      clients_.Ask(node, WithHeader(CallOf("GetClientInfo", meta::Empty()), "grpc-timeout", "20m"),
                   [](const auto&...) {});
    }
    const Instant began = cluster_.machine(node).clock().Now();
    (odd.is_to_raft_port ? tools_of_raft_port_ : clients_)
        .Ask(node, std::move(call),
             [this, &odd, node, began, sent = world_.now()](const auto& end, const auto& messages) {
               --open_;
               // The node's clock runs ahead after a leap, and behind after a freeze.
               const Duration took = std::max(cluster_.machine(node).clock().Now() - began, world_.now() - sent);
               if (!IsOverloadOrOutage(odd, end)) Check(odd, end, messages, took);
             });
    awaits_deadline_ = odd.code == Code::kDeadlineExceeded;
  }

  void End() override {
    world_.After(kOddCallsEnd, [this] {
      if (open_ > 0 && awaits_deadline_) tools_.Broken(kCallsEndAsSpecified, "a watch outlives its deadline");
    });
  }

 private:
  void Check(const OddCall& odd, const net::CallEnd& end, const std::vector<std::string>& messages, Duration took) {
    const auto broken = [&](const std::string& what) { tools_.Broken(kCallsEndAsSpecified, odd.call.method + what); };
    if (end.status.code != odd.code || !end.status.text.contains(odd.text)) {
      return broken(" ends with " + std::to_string(std::to_underlying(end.status.code)) + " \"" + end.status.text +
                    "\" instead of " + std::to_string(std::to_underlying(odd.code)) + " \"" + odd.text + "\"");
    }
    if (odd.code == Code::kDeadlineExceeded && took < kWatchDeadline) return broken(" ends before its deadline");
    const auto expected = cluster_.api_ledger().status_answers.extract(last_operation_);
    if (!expected.empty() && expected.mapped() != messages) broken(" does not show the node's state");
  }

  const std::vector<OddCall> calls_;
  std::uint64_t last_operation_ = std::uint64_t{1} << 48U;  // apart from those of other clients
  int open_ = 0;
  bool awaits_deadline_ = false;  // the open call
  ApiClients clients_;
  ApiClients tools_of_raft_port_;
};

}  // namespace

extern const FaultKind k_odd_call = {
    .name = "odd_call",
    .group = FaultGroup::kOperators,
    .line = "a client makes a call that is malformed, unauthorised, at or beyond a limit, or about the node's status",
    .options = {EveryMs("odd_call_every_ms", 100'000, 100, 500)},
    .make = Make<OddCalls>,
};

}  // namespace metasrv::sim
