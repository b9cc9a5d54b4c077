#include "bench/catalog/meta_kv_client.h"

#include <utility>

#include "bench/connection.h"
#include "json/request_json.h"
#include "meta.pb.h"
#include "sm/message_fields.h"

namespace metasrv::bench {
namespace {

// Concatenated protobuf encodings parse as one merged message, so the request is encoded one element at a time. Reusing
// that element avoids allocations, which leaves more CPU time to a server on the same machine.
std::string Serialize(const Txn& txn) {
  std::string bytes;
  meta::TxnRequest part;
  meta::TxnCondition& condition = *part.add_condition();
  for (const Txn::SeqEquals& expected : txn.conditions) {
    condition.set_key(expected.key);
    condition.set_seq(expected.seq);
    part.AppendToString(&bytes);
  }
  part.Clear();
  meta::TxnPutRequest& operation = *part.add_if_then()->mutable_put();
  for (const Txn::Put& put : txn.puts) {
    operation.Clear();
    operation.set_key(put.key);
    operation.set_value(put.value);
    if (put.ttl > Duration()) operation.set_ttl_ms(static_cast<std::uint64_t>(put.ttl.millis()));
    part.AppendToString(&bytes);
  }
  part.Clear();
  for (const std::string& key : txn.deletes) part.add_if_then()->mutable_delete_()->set_key(key);
  for (const std::string& key : txn.else_gets) part.add_else_then()->mutable_get()->set_key(key);
  part.AppendToString(&bytes);
  return bytes;
}

// Returns the encoded TxnReply up to the end of its first response. That prefix includes `success`, because encoders
// write fields in the order of their numbers.
std::string_view PrefixThroughFirstResponse(std::string_view reply) {
  std::string_view head = reply;
  sm::ReadFields(reply, [&](int field, std::string_view bytes) {
    if (field == meta::TxnReply::kResponsesFieldNumber) head = {reply.begin(), bytes.end()};
    return false;
  });
  return head;
}

}  // namespace

Task<std::vector<Record>> MetaKvClient::Read(std::string json) {
  meta::RaftRequest request;
  request.set_data(std::move(json));
  std::vector<Record> records;
  meta::StreamItem item;
  const ReplyReader read = [&](std::string_view message) {
    const ReplyVerdict verdict = ParseInto(item, message);
    meta::SeqV& value = *item.mutable_value();
    records.push_back({std::move(*item.mutable_key()), std::move(*value.mutable_data()), value.seq()});
    return verdict;
  };
  co_await connection_.Ask("/meta.MetaService/KvReadV1", request.SerializeAsString(), read);
  co_return std::move(records);
}

Task<std::vector<Record>> MetaKvClient::Get(std::vector<std::string> keys) {
  const std::size_t count = keys.size();
  std::string json = json::ReadRequestJson(json::MGetKv{std::move(keys)});
  std::vector<Record> records = co_await Read(std::move(json));
  if (records.size() != count) throw OperationFailed("MGetKV did not return one item for each key");
  co_return std::move(records);
}

Task<std::vector<Record>> MetaKvClient::List(std::string prefix) {
  return Read(json::ReadRequestJson(json::ListKv{std::move(prefix)}));
}

Task<std::optional<std::uint64_t>> MetaKvClient::Commit(Txn txn) {
  std::string request = Serialize(txn);
  meta::TxnReply reply;
  const ReplyReader read = [&](std::string_view message) {
    return ParseInto(reply, PrefixThroughFirstResponse(message));
  };
  co_await connection_.Ask("/meta.MetaService/Transaction", std::move(request), read);
  if (!reply.success()) co_return std::nullopt;
  co_return reply.responses().empty() ? 0 : reply.responses(0).put().current().seq();
}

}  // namespace metasrv::bench
