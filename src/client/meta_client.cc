#include "client/meta_client.h"

#include <utility>

#include "backup/export/coverage.h"
#include "common/result.h"

namespace metasrv::client {
namespace {

// The first server version that has ExportV1. Older servers get Export instead (metactl.md §6.1).
constexpr std::uint64_t kFirstWithExportV1 = 1'002'315;

Call CallWithoutDeadline(const char* method, const google::protobuf::MessageLite& request) {
  return {.method = method, .request = request.SerializeAsString(), .has_deadline = false};
}

}  // namespace

Call TransactionCall(const meta::TxnRequest& request) {
  return {"/meta.MetaService/Transaction", request.SerializeAsString()};
}

Call ReadCall(const json::ReadRequest& request) {
  meta::RaftRequest message;
  message.set_data(json::ReadRequestJson(request));
  return {.method = "/meta.MetaService/KvReadV1",
          .request = message.SerializeAsString(),
          .has_deadline = !std::holds_alternative<json::ListKv>(request)};
}

Call WatchCall(const meta::WatchRequest& request) { return CallWithoutDeadline("/meta.MetaService/Watch", request); }

Call OwnStatusCall() { return {"/meta.MetaService/GetClusterStatus", ""}; }

Call MemberListCall() { return {"/meta.MetaService/MemberList", ""}; }

meta::TxnRequest UpsertRequest(const std::string& key, const std::string& value) {
  meta::TxnRequest request;
  auto* condition = request.add_condition();
  condition->set_key(key);
  condition->set_seq(0);
  condition->set_expected(meta::TxnCondition::GE);
  auto* put = request.add_if_then()->mutable_put();
  put->set_key(key);
  put->set_value(value);
  put->set_prev_value(true);
  request.add_else_then()->mutable_get()->set_key(key);
  return request;
}

Result<meta::TxnPutResponse> UpsertReply(const meta::TxnReply& reply) {
  if (reply.responses_size() != 1 || !reply.responses(0).has_put()) {
    return std::unexpected("unexpected answer to a write: " + reply.ShortDebugString());
  }
  return reply.responses(0).put();
}

std::optional<meta::SeqV> RecordOf(const meta::StreamItem& item) {
  return item.has_value() ? std::optional(item.value()) : std::nullopt;
}

Result<std::unique_ptr<MetaClient>> MetaClient::Connect(const std::string& address, std::optional<Duration> timeout) {
  auto client = std::make_unique<MetaClient>(address, SessionOptions{.timeout = timeout});
  RETURN_IF_ERROR(client->Open());
  return client;
}

Result<meta::ClusterStatus> MetaClient::Status() {
  return Ask<meta::ClusterStatus>({"/meta.MetaService/GetClusterStatus", "", {{"x-databend-meta-diagnose", "1"}}});
}

Result<std::vector<std::string>> MetaClient::MemberList() {
  ASSIGN_OR_RETURN(const auto reply, Ask<meta::MemberListReply>(MemberListCall()));
  return std::vector<std::string>(reply.data().begin(), reply.data().end());
}

Result<std::optional<meta::SeqV>> MetaClient::Get(const std::string& key) {
  ASSIGN_OR_RETURN(const auto item, Ask<meta::StreamItem>(ReadCall(json::GetKv{key})));
  return RecordOf(item);
}

Result<meta::TxnPutResponse> MetaClient::Upsert(const std::string& key, const std::string& value) {
  const auto reply = Transact(UpsertRequest(key, value));
  return reply ? UpsertReply(*reply) : std::unexpected(reply.error());
}

Result<std::optional<meta::SeqV>> MetaClient::Delete(const std::string& key) {
  meta::TxnRequest request;
  auto* remove = request.add_if_then()->mutable_delete_();
  remove->set_key(key);
  remove->set_prev_value(true);
  ASSIGN_OR_RETURN(const auto reply, Transact(request));
  if (reply.responses_size() != 1 || !reply.responses(0).has_delete_()) {
    return std::unexpected("unexpected answer to a delete: " + reply.ShortDebugString());
  }
  const meta::TxnDeleteResponse& deleted = reply.responses(0).delete_();
  return deleted.has_prev_value() ? std::optional(deleted.prev_value()) : std::nullopt;
}

Result<meta::TxnReply> MetaClient::Transact(const meta::TxnRequest& request, const std::string& query_id) {
  Call call = TransactionCall(request);
  if (!query_id.empty()) call.headers["queryid"] = query_id;
  return Ask<meta::TxnReply>(std::move(call));
}

Done MetaClient::Read(const json::ReadRequest& request, OnReply<meta::StreamItem> on_item) {
  return Stream(ReadCall(request), std::move(on_item));
}

Done MetaClient::List(const std::string& prefix, OnReply<meta::StreamItem> on_item,
                      std::optional<std::uint64_t> limit) {
  meta::KvListRequest request;
  if (limit) request.set_limit(*limit);
  request.set_prefix(prefix);
  return Stream(CallWithoutDeadline("/meta.MetaService/KvList", request), std::move(on_item));
}

Done MetaClient::KeysLayout(const meta::KeysLayoutRequest& request, OnReply<meta::KeysCount> on_item) {
  return Stream(CallWithoutDeadline("/meta.MetaService/SnapshotKeysLayout", request), std::move(on_item));
}

Done MetaClient::Export(const meta::ExportRequest& request,
                        const std::function<Done(std::string_view coverage)>& on_coverage,
                        OnReply<meta::ExportedChunk> on_chunk) {
  Call call = login().server_version < kFirstWithExportV1
                  ? CallWithoutDeadline("/meta.MetaService/Export", meta::Empty())
                  : CallWithoutDeadline("/meta.MetaService/ExportV1", request);
  // The headers are held back until the first chunk arrives, because those of a rejected call are meaningless.
  std::optional<Headers> headers;
  call.on_headers = [&headers](const Headers& received) { headers = received; };
  return Stream<meta::ExportedChunk>(std::move(call), [&](meta::ExportedChunk& chunk) {
    const Done taken = headers ? on_coverage((*headers)[backup::kCoverageHeader]) : Done();
    headers.reset();
    return taken ? on_chunk(chunk) : taken;
  });
}

}  // namespace metasrv::client
