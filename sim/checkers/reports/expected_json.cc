#include "sim/checkers/reports/expected_json.h"

#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

OrderedJson BytesJson(const std::string& bytes) { return std::vector<std::uint8_t>(bytes.begin(), bytes.end()); }

// Appends the cascade ids of `meta` to its `times`. An id that is not set is left out.
OrderedJson WithCascadeIds(OrderedJson times, const meta::KVMeta& meta) {
  if (meta.has_cascade_id()) times["cascade_id"] = meta.cascade_id();
  if (meta.has_owner_cascade_id()) times["owner_cascade_id"] = meta.owner_cascade_id();
  return times;
}

// Encodes `record` with the fields of its protobuf message, which is the form that the reply to a transaction uses.
OrderedJson MessageOrNull(bool is_set, const meta::SeqV& record) {
  if (!is_set) return nullptr;
  const meta::KVMeta& meta = record.meta();
  const OrderedJson times = {{"expire_at", NullUnless(meta.has_expire_at(), meta.expire_at())},
                             {"proposed_at_ms", NullUnless(meta.has_proposed_at_ms(), meta.proposed_at_ms())}};
  return {{"seq", record.seq()},
          {"data", BytesJson(record.data())},
          {"meta", NullUnless(record.has_meta(), WithCascadeIds(times, meta))}};
}

OrderedJson ResponseJson(const meta::TxnOpResponse& response) {
  OrderedJson json;
  if (const auto& get = response.get(); response.has_get()) {
    json["Get"] = {{"key", get.key()}, {"value", MessageOrNull(get.has_value(), get.value())}};
  } else if (const auto& put = response.put(); response.has_put()) {
    json["Put"] = {{"key", put.key()},
                   {"prev_value", MessageOrNull(put.has_prev_value(), put.prev_value())},
                   {"current", MessageOrNull(put.has_current(), put.current())}};
  } else if (const auto& erase = response.delete_(); response.has_delete_()) {
    json["Delete"] = {{"key", erase.key()},
                      {"success", erase.success()},
                      {"prev_value", MessageOrNull(erase.has_prev_value(), erase.prev_value())}};
  } else if (const auto& all = response.delete_by_prefix(); response.has_delete_by_prefix()) {
    json["DeleteByPrefix"] = {{"prefix", all.prefix()}, {"count", all.count()}};
  } else if (const auto& first = response.delete_first(); response.has_delete_first()) {
    json["DeleteFirst"] = {{"prefix", first.prefix()}, {"count", first.count()}, {"more", first.more()}};
  } else {
    const auto& counter = response.fetch_increase_u64();
    json["FetchIncreaseU64"] = {{"key", counter.key()},
                                {"before_seq", counter.before_seq()},
                                {"before", counter.before()},
                                {"after_seq", counter.after_seq()},
                                {"after", counter.after()}};
  }
  return json;
}

}  // namespace

OrderedJson ExpectedJson(const std::optional<LogId>& id) {
  if (!id) return nullptr;
  return {{"leader_id", {{"term", id->term.value()}, {"node_id", id->leader.value()}}}, {"index", id->index.value()}};
}

OrderedJson ExpectedJson(const Membership& membership) {
  OrderedJson json = {{"configs", OrderedJson::array()}, {"nodes", OrderedJson::object()}};
  for (const NodeSet& voters : membership.configs) {
    OrderedJson& config = json["configs"].emplace_back(OrderedJson::array());
    for (const NodeId id : voters) config.push_back(id.value());
  }
  for (const NodeId id : membership.nodes) json["nodes"][std::to_string(id.value())] = OrderedJson::object();
  return json;
}

OrderedJson ExpectedJson(const meta::Node& node) {
  OrderedJson json = {{"name", node.name()}, {"endpoint", {{"addr", node.addr()}, {"port", node.port()}}}};
  json["grpc_api_advertise_address"] =
      NullUnless(node.has_grpc_api_advertise_address(), node.grpc_api_advertise_address());
  if (node.has_raft_tls_advertise_address()) json["raft_tls_advertise_address"] = node.raft_tls_advertise_address();
  return json;
}

OrderedJson ExpectedJson(const meta::SeqV& record) {
  OrderedJson times = OrderedJson::object();
  if (record.meta().has_expire_at()) times["expire_at"] = record.meta().expire_at();
  if (record.meta().has_proposed_at_ms()) times["proposed_at_ms"] = record.meta().proposed_at_ms();
  return {{"seq", record.seq()},
          {"meta", NullUnless(record.has_meta(), WithCascadeIds(times, record.meta()))},
          {"data", BytesJson(record.data())}};
}

OrderedJson ExpectedJson(const pb::EncodedKvTxnReply& reply) {
  OrderedJson responses = OrderedJson::array();
  for (const std::string& response : reply.responses())
    responses.push_back({{"response", ResponseJson(sm::ParseRow<meta::TxnOpResponse>(response))}});
  return {{"executed_branch", NullUnless(reply.has_executed_branch(), reply.executed_branch())},
          {"responses", std::move(responses)}};
}

OrderedJson ExpectedJson(const pb::UpsertReply& reply) {
  return {{"ident", nullptr},
          {"prev", NullUnless(reply.has_prev(), ExpectedJson(reply.prev()))},
          {"result", NullUnless(reply.has_result(), ExpectedJson(reply.result()))}};
}

}  // namespace metasrv::sim
