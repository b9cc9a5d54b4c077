#include "sim/actors/workload/odd_calls.h"

#include <algorithm>
#include <utility>

#include "meta.pb.h"
#include "net/text.h"
#include "reflection.pb.h"

namespace metasrv::sim {
namespace {

using net::Code;
using Caller = OddCall::Caller;

// Requests that would arrive in more fragments than this are left out, because they take too many events.
constexpr std::uint64_t kOddCallFragmentsMax = 500;

ApiCall CallOf(const char* method, const google::protobuf::Message& request) {
  return {.method = method, .messages = {request.SerializeAsString()}};
}

ApiCall WithHeader(ApiCall call, const char* name, const std::string& value) {
  call.headers.emplace_back(name, value);
  return call;
}

// Returns a transaction that has one condition and no operation, so it writes nothing.
meta::TxnRequest IdleTransaction() {
  meta::TxnRequest txn;
  txn.add_condition()->set_key("odd");
  return txn;
}

// Adds one call at `limit` and one just above it. `fill(txn, count)` gives the transaction `count` of the limited
// items.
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
  // The status text quotes the key, so it must percent-encode the special characters.
  add(limits.key_bytes_max, "the key 'é%41\n", [](meta::TxnRequest& txn, std::uint64_t count) {
    txn.add_if_then()->mutable_put()->set_key(std::string("é%41\n").append(count - 6, 'k'));
  });
  add(limits.value_bytes_max, "the value of '' has", [](meta::TxnRequest& txn, std::uint64_t count) {
    txn.add_if_then()->mutable_put()->set_value(std::string(count, 'v'));
  });
  add(limits.value_bytes_max, "value_bytes_max", [](meta::TxnRequest& txn, std::uint64_t count) {
    meta::ConditionalOperation& branch = *txn.add_operations();
    *branch.mutable_predicate()->add_conditions() = txn.condition(0);
    branch.add_operations()->mutable_put()->set_value(std::string(count, 'v'));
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

meta::TxnRequest Nested(int levels) {
  meta::TxnRequest txn;
  auto* expression = txn.add_operations()->mutable_predicate();
  while (--levels > 0) expression = expression->add_sub_expressions();
  return txn;
}

ApiCall JsonCall(const char* method, const std::string& json) {
  meta::RaftRequest request;
  request.set_data(json);
  return CallOf(method, request);
}

void AddLogins(const RunOptions& options, std::vector<OddCall>& calls) {
  const auto handshake = [](std::string request) {
    return ApiCall{.method = "Handshake", .messages = {std::move(request)}};
  };
  const bool checks_passwords = options.logins == 1 || options.logins == 2;
  calls.push_back({handshake(LoginRequest(kWriter, "wrong")), checks_passwords ? Code::kUnauthenticated : Code::kOk});
  calls.push_back({handshake(LoginRequest("stranger", kPassword)), Code::kUnauthenticated, "Unknown user: stranger"});
  calls.push_back({handshake(LoginRequest(kWriter, kPassword, 1'002'676))});
  calls.push_back({handshake(LoginRequest(kWriter, kPassword, 1'002'675)), Code::kInvalidArgument, "(1.2.675)"});
  calls.push_back({{.method = "Handshake"}, Code::kInternal, "next is None"});
  // Names the writer's account.
  const std::string forged = net::EncodeBase64("4813494d137e1631v1" + std::string(32, '0'));
  calls.push_back({{.method = "MemberList", .messages = {""}, .credential = forged}, Code::kUnauthenticated});
  calls.push_back({{.method = "GetClientInfo", .messages = {""}, .credential = ""}, Code::kUnauthenticated});
  if (options.logins == 0) return;
  calls.push_back({CallOf("Transaction", IdleTransaction()), Code::kPermissionDenied, "read-only", Caller::kReader});
  calls.push_back({CallOf("MemberList", meta::Empty()), Code::kOk, "", Caller::kReader});
}

// Adds keys on both sides of each boundary of valid UTF-8, and JSON texts that are no valid requests.
void AddTexts(std::vector<OddCall>& calls) {
  const auto add_key = [&](const std::string& key, Code code) {
    const std::string field = "\x0a" + std::string(1, static_cast<char>(key.size())) + key;
    calls.push_back(
        {{.method = "Transaction", .messages = {"\x0a" + std::string(1, static_cast<char>(field.size())) + field}},
         code});
  };
  for (const char* key : {"\xc2\x80", "\xed\x9f\xbf", "\xee\x80\x80", "\xf4\x8f\xbf\xbf"}) add_key(key, Code::kOk);
  for (const char* key : {"\xc1\xbf", "\xed\xa0\x80", "\xed\xbf\xbf", "\xf4\x90\x80\x80", "\xe2\x82"})
    add_key(key, Code::kInternal);
  calls.push_back({JsonCall("KvReadV1", R"({"GetKV":{"later":{"a":[1,-2.5,true,null,"x"]},"key":"odd"}})")});
  calls.push_back({JsonCall("KvReadV1", R"({"PutKV":{"key":"odd"}})"), Code::kInvalidArgument, "unknown variant"});
  calls.push_back({JsonCall("KvReadV1", R"({"GetKV":{}})"), Code::kInvalidArgument, "missing field"});
  calls.push_back({JsonCall("KvReadV1", R"({"GetKV":{"key":1}})"), Code::kInvalidArgument});
  calls.push_back({JsonCall("KvReadV1", R"({"GetKV":{"key":"odd"}} x)"), Code::kInvalidArgument});
  calls.push_back({JsonCall("KvReadV1", "{\"GetKV\":{\"key\":\"\x01\"}}"), Code::kInvalidArgument, "unescaped"});
}

void AddReflection(std::vector<OddCall>& calls) {
  using Request = grpc::reflection::v1::ServerReflectionRequest;
  const auto add = [&](void (*fill)(Request&), const char* answer) {
    Request request;
    fill(request);
    calls.push_back({CallOf("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", request), Code::kOk, "",
                     Caller::kWriter, answer});
  };
  add([](Request& request) { request.set_list_services(""); }, "meta.MetaService");
  add([](Request& request) { request.set_file_containing_symbol("metasrv.pb.BasicAuth"); }, "username");
  add([](Request& request) { request.set_file_by_filename("none.proto"); }, "not found: none.proto");
  add([](Request& request) { request.set_all_extension_numbers_of_type("meta.Empty"); }, "\x2a\x0c\x0a\x0ameta.Empty");
  add([](Request& request) { request.mutable_file_containing_extension(); }, "no extension of");
  add([](Request& /*request*/) {}, "asks for nothing");
}

// Adds writes of three kinds that share one request id. Each must get a reply of its own kind, or be refused.
void AddSharedRequestId(const char* header, std::vector<OddCall>& calls) {
  const auto add = [&](const ApiCall& call, const std::string& answer) {
    calls.push_back(
        {WithHeader(call, header, "shared"), Code::kOk, "", Caller::kWriter, answer, "another kind of write"});
  };
  meta::KvTransactionRequest empty_branch;
  empty_branch.add_branches();
  add(CallOf("Transaction", IdleTransaction()), "else");
  add(CallOf("KvTransaction", empty_branch), "\x08");
  add(JsonCall("KvApi", R"({"UpsertKV":{"key":"odd","seq":{"GE":0},"value":"Delete","value_meta":null}})"), "prev");
}

void AddMalformed(std::vector<OddCall>& calls) {
  const auto* service = meta::Empty::descriptor()->file()->FindServiceByName("MetaService");
  for (int i = 0; i < service->method_count(); ++i) {
    const auto* method = service->method(i);
    calls.push_back({{.method = method->name(), .messages = {"\xff"}},
                     Code::kInternal,
                     "no valid " + method->input_type()->name()});
  }
}

// The node must treat an unknown comparison as equality.
OddCall WithUnknownValues() {
  meta::KvTransactionRequest request;
  meta::ConditionalOperation& branch = *request.add_branches();
  branch.add_operations()->mutable_get();
  meta::TxnCondition& condition = *branch.mutable_predicate()->add_conditions();
  condition.set_key("odd");
  condition.set_seq(0);
  condition.set_expected(static_cast<meta::TxnCondition::ConditionResult>(77));
  return {CallOf("KvTransaction", request), Code::kOk, "", Caller::kWriter, std::string("\x08\0\x12", 3)};
}

// Adds calls to the raft port, none of which changes the cluster.
void AddRaftPortCalls(const RunOptions& options, std::vector<OddCall>& calls) {
  const auto add = [&](const std::string& body, const char* answer, const char* audited) {
    calls.push_back({.call = JsonCall("Forward", R"({"forward_to_leader":1,"body":)" + body + "}"),
                     .caller = Caller::kTool,
                     .answer = answer,
                     .audited = audited});
  };
  add(R"("Ping")", R"("Pong")", "");
  add(R"({"Join":{"node_id":77,"endpoint":{"addr":"","port":0},"grpc_api_advertise_address":"x:1","role":"learner"}})",
      "invalid-endpoint", "join node=77 at=:0");
  add(R"({"Leave":{"node_id":77}})", "", "leave node=77");
  calls.push_back({JsonCall("Forward", "{"), Code::kInvalidArgument, "", Caller::kTool});
  calls.push_back({JsonCall("KvReadV1", R"({"forward_to_leader":1,"body":"Ping"})"), Code::kInvalidArgument,
                   "not a read", Caller::kTool});
  if (options.peer_secret == 0 && (options.logins == 1 || options.logins == 2)) {
    ApiCall forward = JsonCall("Forward", R"({"forward_to_leader":1,"body":{"Leave":{"node_id":77}}})");
    forward.credential = "none";
    calls.push_back({WithHeader(forward, "authorization", BasicLogin(kReader)), Code::kPermissionDenied, "read-only",
                     Caller::kTool});
  }
  if (options.peer_secret == 0) return;
  calls.push_back(
      {{.method = "Forward", .messages = {""}, .credential = "wrong"}, Code::kUnauthenticated, "", Caller::kTool});
}

}  // namespace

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
  std::vector<OddCall> calls = {
      {CallOf("NoSuchCall", empty), Code::kUnimplemented, "NoSuchCall"},
      {WithHeader(idle, "grpc-encoding", "gzip"), Code::kUnimplemented},
      {{.method = "Transaction"}, Code::kInternal, "no message"},
      WithUnknownValues(),
      {CallOf("Transaction", Nested(98))},
      {CallOf("Transaction", Nested(99)), Code::kResourceExhausted, "nests"},
      {CallOf("Transaction", Nested(101)), Code::kResourceExhausted, "nests"},
      {WithHeader(idle, "x-padding", std::string(70'000, 'x')), Code::kResourceExhausted},
      {CallOf("KvApi", no_json), Code::kInternal},
      {CallOf("KvReadV1", no_json), Code::kInvalidArgument},
      {CallOf("Watch", backwards), Code::kInvalidArgument},
      {WithHeader(idle, request_id, "with blank"), Code::kInvalidArgument},
      {WithHeader(idle, request_id, "!~")},
      {WithHeader(WithHeader(idle, request_id, "one"), request_id, "two"), Code::kInvalidArgument},
      {{.method = "Transaction", .messages = idle.messages, .credential = "Zm9yZ2Vk"}, Code::kUnauthenticated},
      {WithHeader(CallOf("Watch", watch), "grpc-timeout", "80m"), Code::kDeadlineExceeded},
      {WithHeader(CallOf("Watch", watch), "grpc-timeout", "80000u"), Code::kDeadlineExceeded},
      {WithHeader(CallOf("Watch", watch), "grpc-timeout", "80000000n"), Code::kDeadlineExceeded},
      {CallOf("MemberList", empty)},
      {CallOf("SnapshotKeysLayout", empty)},
      {CallOf("SnapshotKeysLayout", shallow)},
      {{.method = "Transaction", .messages = {std::string(ApiMessageBytesMax(options) + 1, '\0')}},
       Code::kResourceExhausted,
       "are taken"},
      {{.method = "Transaction", .messages = {std::string(ApiMessageBytesMax(options), '\0')}},
       Code::kInternal,
       "no valid"},
  };
  AddLimits(ApiRequestLimits(options), calls);
  AddLogins(options, calls);
  AddMalformed(calls);
  AddTexts(calls);
  AddSharedRequestId(request_id, calls);
  AddReflection(calls);
  if (options.peer_streams != 0) AddRaftPortCalls(options, calls);
  const std::uint64_t fragment_bytes = std::min(options.api_piece_bytes, options.api_buffer_bytes);
  std::erase_if(calls, [&](const OddCall& odd) {
    return !odd.call.messages.empty() && odd.call.messages.front().size() > kOddCallFragmentsMax * fragment_bytes;
  });
  return calls;
}

}  // namespace metasrv::sim
