#include "loadgen/databend/meta_kv_client.h"

#include <utility>

#include "json/request_json.h"
#include "loadgen/connection.h"
#include "meta.pb.h"
#include "sm/message_fields.h"
#include "sm/message_writer.h"

namespace metasrv::loadgen {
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

constexpr const char* kReadV1 = "/meta.MetaService/KvReadV1";

std::string ReadV1Request(const json::ReadRequest& read) {
  meta::RaftRequest request;
  request.set_data(json::ReadRequestJson(read));
  return request.SerializeAsString();
}

ReplyReader ItemsInto(std::vector<Record>& records) {
  return [&records, item = meta::StreamItem()](std::string_view message) mutable {
    const ReplyVerdict verdict = ParseInto(item, message);
    meta::SeqV& value = *item.mutable_value();
    records.push_back({std::move(*item.mutable_key()), std::move(*value.mutable_data()), value.seq()});
    return verdict;
  };
}

}  // namespace

Task<std::vector<Record>> MetaKvClient::Get(std::vector<std::string> keys) {
  const std::size_t count = keys.size();
  std::vector<Record> records;
  if (reads_ == ReadApi::kKvReadV1) {
    std::string request = ReadV1Request(json::MGetKv{std::move(keys)});
    co_await connection_.Ask(kReadV1, std::move(request), ItemsInto(records));
  } else {
    for (std::string& key : keys) key = sm::wire::Encode(sm::wire::Bytes{meta::KvGetManyRequest::kKeyFieldNumber, key});
    co_await connection_.Stream("/meta.MetaService/KvGetMany", std::move(keys), ItemsInto(records));
  }
  if (records.size() != count) co_await Abort("a multi-get did not return one item for each key");
  co_return std::move(records);
}

Task<std::vector<Record>> MetaKvClient::List(std::string prefix) {
  const bool is_v1 = reads_ == ReadApi::kKvReadV1;
  std::string request = is_v1 ? ReadV1Request(json::ListKv{prefix})
                              : sm::wire::Encode(sm::wire::Bytes{meta::KvListRequest::kPrefixFieldNumber, prefix});
  std::vector<Record> records;
  co_await connection_.Ask(is_v1 ? kReadV1 : "/meta.MetaService/KvList", std::move(request), ItemsInto(records));
  co_return std::move(records);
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

}  // namespace metasrv::loadgen
