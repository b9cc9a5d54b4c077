#include "bench/catalog/meta_kv_client.h"

#include <utility>

#include "backup/json/request_json.h"
#include "bench/connection.h"
#include "meta.pb.h"

namespace metasrv::bench {
namespace {

std::string Serialize(Txn txn) {
  google::protobuf::Arena arena;
  meta::TxnRequest& request = *google::protobuf::Arena::CreateMessage<meta::TxnRequest>(&arena);
  for (Txn::SeqEquals& expected : txn.conditions) {
    meta::TxnCondition& condition = *request.add_condition();
    condition.set_key(std::move(expected.key));
    condition.set_seq(expected.seq);
  }
  for (Txn::Put& put : txn.puts) {
    meta::TxnPutRequest& operation = *request.add_if_then()->mutable_put();
    operation.set_key(std::move(put.key));
    operation.set_value(std::move(put.value));
    if (put.ttl > Duration()) operation.set_ttl_ms(static_cast<std::uint64_t>(put.ttl.millis()));
  }
  for (std::string& key : txn.deletes) request.add_if_then()->mutable_delete_()->set_key(std::move(key));
  for (std::string& key : txn.else_gets) request.add_else_then()->mutable_get()->set_key(std::move(key));
  return request.SerializeAsString();
}

}  // namespace

Task<std::vector<Record>> MetaKvClient::Read(std::string json) {
  meta::RaftRequest request;
  request.set_data(std::move(json));
  std::vector<Record> records;
  meta::StreamItem item;
  const ReplyReader read = [&](std::string_view message) {
    const Reading reading = ParseInto(item, message);
    meta::SeqV& value = *item.mutable_value();
    records.push_back({std::move(*item.mutable_key()), std::move(*value.mutable_data()), value.seq()});
    return reading;
  };
  co_await connection_.Ask("/meta.MetaService/KvReadV1", request.SerializeAsString(), read);
  co_return std::move(records);
}

Task<std::vector<Record>> MetaKvClient::Get(std::vector<std::string> keys) {
  const std::size_t count = keys.size();
  std::string json = backup::ReadRequestJson(backup::MGetKv{std::move(keys)});
  std::vector<Record> records = co_await Read(std::move(json));
  if (records.size() != count) throw OperationFailed("MGetKV did not return one item for each key");
  co_return std::move(records);
}

Task<std::vector<Record>> MetaKvClient::List(std::string prefix) {
  return Read(backup::ReadRequestJson(backup::ListKv{std::move(prefix)}));
}

Task<std::optional<std::uint64_t>> MetaKvClient::Commit(Txn txn) {
  std::string request = Serialize(std::move(txn));
  google::protobuf::Arena arena;
  meta::TxnReply& reply = *google::protobuf::Arena::CreateMessage<meta::TxnReply>(&arena);
  const ReplyReader read = [&](std::string_view message) { return ParseInto(reply, message); };
  co_await connection_.Ask("/meta.MetaService/Transaction", std::move(request), read);
  if (!reply.success()) co_return std::nullopt;
  co_return reply.responses().empty() ? 0 : reply.responses(0).put().current().seq();
}

}  // namespace metasrv::bench
