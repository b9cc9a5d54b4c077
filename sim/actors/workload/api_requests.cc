#include "sim/actors/workload/api_requests.h"

#include <utility>

#include "backup/format/encode.h"
#include "common/check.h"
#include "json/request_json.h"
#include "meta.pb.h"
#include "sim/checkers/reports/expected_json.h"

namespace metasrv::sim {
namespace {

std::string RaftRequest(const std::string& json) {
  meta::RaftRequest request;
  request.set_data(json);
  return request.SerializeAsString();
}

std::string ForwardRequest(const std::string& body) {
  return RaftRequest(R"({"forward_to_leader":1,"body":)" + body + "}");
}

// The raft port numbers the branches of a transaction: its own, then `if_then`, then `else_then` (grpc-api.md §5.4).
pb::AppliedState AsBranches(const meta::TxnRequest& txn, const pb::EncodedTxnReply& reply) {
  pb::AppliedState state;
  *state.mutable_kv_transaction()->mutable_responses() = reply.responses();
  std::vector<std::string> paths;
  paths.reserve(txn.operations().size());
  for (int i = 0; i < txn.operations_size(); ++i) paths.push_back("operation:" + std::to_string(i));
  paths.emplace_back("then");
  if (txn.else_then_size() > 0) paths.emplace_back("else");
  for (std::uint32_t i = 0; i < paths.size(); ++i) {
    if (paths[i] == reply.execution_path()) state.mutable_kv_transaction()->set_executed_branch(i);
  }
  return state;
}

template <class Message>
Message Parsed(const std::string& bytes) {
  Message message;
  CHECK(message.ParseFromString(bytes));
  return message;
}

// A client goes by the status code. So a write without a request id must not be in the log after a code that it
// retries, whatever the text says.
pb::ForwardError ErrorOf(const net::CallEnd& end, bool has_request_id) {
  if (!end.may_have_run) return pb::FORWARD_UNREACHABLE;
  const bool gave_up = end.status.code == net::Code::kDeadlineExceeded || end.status.code == net::Code::kCancelled;
  const bool lacks_reply = end.status.code == net::Code::kOutOfRange && end.status.text.contains("took effect");
  const bool is_unknown = !end.is_from_server || gave_up || lacks_reply || end.status.code == net::Code::kUnknown ||
                          (has_request_id && end.status.text.starts_with("unknown outcome"));
  return is_unknown ? pb::FORWARD_UNKNOWN : pb::FORWARD_REFUSED;
}

ApiCall GetManyCall(std::uint64_t operation, const ReadPlan& plan) {
  ApiCall call{.operation = operation, .method = "KvGetMany"};
  // The pause is divided among the keys, so that the whole call, during which the client writes nothing, takes at most
  // `pause_max_ms`.
  call.pause = Millis(plan.pause_max_ms / plan.keys.size());
  for (const std::string& key : plan.keys) {
    meta::KvGetManyRequest request;
    request.set_key(key);
    call.messages.push_back(request.SerializeAsString());
  }
  return call;
}

meta::BooleanExpression ToExpression(const pb::Predicate& predicate) {
  meta::BooleanExpression expression;
  if (predicate.has_leaf()) {
    *expression.add_conditions() = predicate.leaf();
    return expression;
  }
  if (predicate.has_any()) expression.set_operator_(meta::BooleanExpression::OR);
  for (const pb::Predicate& child : (predicate.has_any() ? predicate.any() : predicate.all()).children()) {
    if (child.has_leaf()) {
      *expression.add_conditions() = child.leaf();
    } else {
      *expression.add_sub_expressions() = ToExpression(child);
    }
  }
  return expression;
}

meta::KvTransactionRequest ToRequest(const pb::KvTxn& transaction) {
  meta::KvTransactionRequest request;
  for (const pb::KvTxnBranch& branch : transaction.branches()) {
    auto* operation = request.add_branches();
    *operation->mutable_predicate() = ToExpression(branch.predicate());
    *operation->mutable_operations() = branch.operations();
  }
  return request;
}

}  // namespace

ApiCall ToCall(std::uint64_t operation, const pb::Command& command) {
  ApiCall call{.operation = operation};
  if (!command.request_id().empty()) call.headers = {{"x-databend-meta-request-id", command.request_id()}};
  if (command.has_upsert_kv()) {
    call.method = "KvApi";
    call.messages = {RaftRequest(json::KvApiRequestJson(command.upsert_kv()))};
    return call;
  }
  if (command.has_kv_transaction()) {
    call.method = "KvTransaction";
    call.messages = {ToRequest(command.kv_transaction()).SerializeAsString()};
    return call;
  }
  CHECK(command.has_transaction());
  call.method = "Transaction";
  call.messages = {command.transaction().SerializeAsString()};
  return call;
}

ApiCall ToToolCall(std::uint64_t operation, const pb::Command& command) {
  std::string json;
  json::JsonWriter writer(&json);
  backup::WriteCommand(writer, command);
  return ApiCall{
      .operation = operation, .method = "Forward", .messages = {ForwardRequest(R"({"Write":)" + json + "}")}};
}

ApiCall ToToolCall(ApiCall read) {
  read.messages = {ForwardRequest(Parsed<meta::RaftRequest>(read.messages.front()).data())};
  if (read.operation % 4 < 2) read.method = "Forward";
  return read;
}

ApiWriteEnd ToWriteEnd(const pb::Command& command, bool is_of_tool, const net::CallEnd& end,
                       const std::vector<std::string>& messages) {
  ApiWriteEnd ended{.is_of_tool = is_of_tool};
  pb::ForwardReply& reply = ended.result.reply;
  if (!end.status.ok()) {
    reply.set_error(ErrorOf(end, !command.request_id().empty()));
    reply.set_detail(end.status.text);
    return ended;
  }
  CHECK_EQ(messages.size(), std::size_t{1});
  if (is_of_tool || command.has_upsert_kv()) {
    const auto text = Parsed<meta::RaftReply>(messages.front());
    if (text.error().empty()) {
      ended.json = text.data();
    } else {
      reply.set_error(text.error().contains("unknown outcome") ? pb::FORWARD_UNKNOWN : pb::FORWARD_REFUSED);
      reply.set_detail(text.error());
    }
  } else if (command.has_transaction()) {
    *reply.mutable_applied()->mutable_transaction() = Parsed<pb::EncodedTxnReply>(messages.front());
  } else {
    *reply.mutable_applied()->mutable_kv_transaction() = Parsed<pb::EncodedKvTxnReply>(messages.front());
  }
  return ended;
}

std::string ExpectedReplyText(const pb::Command& command, bool is_of_tool, const pb::AppliedState& reply) {
  if (!is_of_tool) return ExpectedJson(reply.kv()).dump();
  if (reply.has_kv()) return R"({"AppliedState":{"KV":)" + ExpectedJson(reply.kv()).dump() + "}}";
  const pb::AppliedState state =
      reply.has_transaction() ? AsBranches(command.transaction(), reply.transaction()) : reply;
  return R"({"AppliedState":{"KvTransactionReply":)" + ExpectedJson(state.kv_transaction()).dump() + "}}";
}

ApiCall ToCall(std::uint64_t operation, const ReadPlan& plan) {
  const auto read = [&](const json::ReadRequest& request) {
    return ApiCall{.operation = operation, .method = "KvReadV1", .messages = {RaftRequest(ReadRequestJson(request))}};
  };
  if (!plan.lists.empty()) {
    const ReadPlan::List& list = plan.lists.front();
    if (list.limit == 0) return read(json::ListKv{list.prefix});
    meta::KvListRequest request;
    request.set_prefix(list.prefix);
    request.set_limit(list.limit);
    return {.operation = operation, .method = "KvList", .messages = {request.SerializeAsString()}};
  }
  if (plan.pause_max_ms > 0 || operation % 2 == 0) return GetManyCall(operation, plan);
  return plan.keys.size() == 1 ? read(json::GetKv{plan.keys.front()}) : read(json::MGetKv{plan.keys});
}

ApiCall ToGetCall(const std::string& key) {
  return {.method = "KvReadV1", .messages = {RaftRequest(ReadRequestJson(json::ReadRequest(json::GetKv{key})))}};
}

ReadSeen ToReadSeen(const ReadPlan& plan, const ApiLedger::View& view, const std::vector<std::string>& messages) {
  ReadSeen seen;
  seen.applied_end = view.applied_end;
  seen.now = view.now;
  seen.last_applied = view.last_applied;
  seen.asked_keys = plan.keys;
  for (const ReadPlan::List& list : plan.lists) seen.lists.push_back({list.prefix, list.limit, {}});
  for (const std::string& message : messages) {
    const auto item = Parsed<meta::StreamItem>(message);
    if (!plan.lists.empty()) {
      seen.lists.front().items.emplace_back(item.key(), item.value());
    } else {
      seen.gets.emplace_back(item.key(), item.has_value() ? std::optional(item.value()) : std::nullopt);
    }
  }
  return seen;
}

}  // namespace metasrv::sim
