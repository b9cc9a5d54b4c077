#include "sim/checkers/expected_json.h"

#include "common/join.h"
#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

std::string IdJson(NodeId id) { return std::to_string(id.value()); }

std::string MetaJson(const meta::KVMeta& meta) {
  std::string members;
  if (meta.has_expire_at()) members = R"("expire_at":)" + std::to_string(meta.expire_at());
  if (meta.has_expire_at() && meta.has_proposed_at_ms()) members += ',';
  if (meta.has_proposed_at_ms()) members += R"("proposed_at_ms":)" + std::to_string(meta.proposed_at_ms());
  return "{" + members + "}";
}

std::string NumberOrNull(bool is_set, std::uint64_t number) { return is_set ? std::to_string(number) : "null"; }

std::string BytesJson(const std::string& bytes) {
  return "[" + JoinTexts(bytes, ",", [](char byte) { return std::to_string(static_cast<unsigned char>(byte)); }) + "]";
}

// Encodes `record` with the fields of its protobuf message, which is the form that the reply to a transaction uses.
std::string MessageOrNull(bool is_set, const meta::SeqV& record) {
  if (!is_set) return "null";
  const meta::KVMeta& meta = record.meta();
  const std::string members = R"({"expire_at":)" + NumberOrNull(meta.has_expire_at(), meta.expire_at()) +
                              R"(,"proposed_at_ms":)" + NumberOrNull(meta.has_proposed_at_ms(), meta.proposed_at_ms());
  return R"({"seq":)" + std::to_string(record.seq()) + R"(,"data":)" + BytesJson(record.data()) + R"(,"meta":)" +
         (record.has_meta() ? members + "}" : "null") + "}";
}

std::string ResponseMembers(const meta::TxnOpResponse& response) {
  const auto flag = [](bool value) { return std::string(value ? "true" : "false"); };
  if (const auto& get = response.get(); response.has_get()) {
    return R"("Get":{"key":)" + ExpectedJson(get.key()) + R"(,"value":)" + MessageOrNull(get.has_value(), get.value());
  }
  if (const auto& put = response.put(); response.has_put()) {
    return R"("Put":{"key":)" + ExpectedJson(put.key()) + R"(,"prev_value":)" +
           MessageOrNull(put.has_prev_value(), put.prev_value()) + R"(,"current":)" +
           MessageOrNull(put.has_current(), put.current());
  }
  if (const auto& erase = response.delete_(); response.has_delete_()) {
    return R"("Delete":{"key":)" + ExpectedJson(erase.key()) + R"(,"success":)" + flag(erase.success()) +
           R"(,"prev_value":)" + MessageOrNull(erase.has_prev_value(), erase.prev_value());
  }
  if (const auto& all = response.delete_by_prefix(); response.has_delete_by_prefix()) {
    return R"("DeleteByPrefix":{"prefix":)" + ExpectedJson(all.prefix()) + R"(,"count":)" + std::to_string(all.count());
  }
  if (const auto& first = response.delete_first(); response.has_delete_first()) {
    return R"("DeleteFirst":{"prefix":)" + ExpectedJson(first.prefix()) + R"(,"count":)" +
           std::to_string(first.count()) + R"(,"more":)" + flag(first.more());
  }
  const auto& counter = response.fetch_increase_u64();
  return R"("FetchIncreaseU64":{"key":)" + ExpectedJson(counter.key()) + R"(,"before_seq":)" +
         std::to_string(counter.before_seq()) + R"(,"before":)" + std::to_string(counter.before()) +
         R"(,"after_seq":)" + std::to_string(counter.after_seq()) + R"(,"after":)" + std::to_string(counter.after());
}

}  // namespace

std::string ExpectedJson(std::string_view text) {
  constexpr std::string_view kEscaped = "\"\\\b\t\n\f\r";
  constexpr std::string_view kLetters = "\"\\btnfr";
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  std::string json = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (const std::size_t at = kEscaped.find(c); at != std::string_view::npos) {
      json += {'\\', kLetters[at]};
    } else if (byte < 0x20) {
      json += {'\\', 'u', '0', '0', kHexDigits[byte / 16], kHexDigits[byte % 16]};
    } else {
      json += c;
    }
  }
  return json + '"';
}

std::string ExpectedJson(const std::optional<LogId>& id) {
  if (!id) return "null";
  return R"({"leader_id":{"term":)" + std::to_string(id->term.value()) + R"(,"node_id":)" + IdJson(id->leader) +
         R"(},"index":)" + std::to_string(id->index.value()) + "}";
}

std::string ExpectedJson(const Membership& membership) {
  const auto config = [](const NodeSet& voters) { return "[" + JoinTexts(voters, ",", IdJson) + "]"; };
  const auto node = [](NodeId id) { return '"' + IdJson(id) + R"(":{})"; };
  return R"({"configs":[)" + JoinTexts(membership.configs, ",", config) + R"(],"nodes":{)" +
         JoinTexts(membership.nodes, ",", node) + "}}";
}

std::string ExpectedJson(const meta::Node& node) {
  std::string json = R"({"name":)" + ExpectedJson(node.name()) + R"(,"endpoint":{"addr":)" + ExpectedJson(node.addr()) +
                     R"(,"port":)" + std::to_string(node.port()) + R"(},"grpc_api_advertise_address":)";
  json += node.has_grpc_api_advertise_address() ? ExpectedJson(node.grpc_api_advertise_address()) : "null";
  if (node.has_raft_tls_advertise_address()) {
    json += R"(,"raft_tls_advertise_address":)" + ExpectedJson(node.raft_tls_advertise_address());
  }
  return json + "}";
}

std::string ExpectedJson(const meta::SeqV& record) {
  return R"({"seq":)" + std::to_string(record.seq()) + R"(,"meta":)" +
         (record.has_meta() ? MetaJson(record.meta()) : "null") + R"(,"data":)" + BytesJson(record.data()) + "}";
}

std::string ExpectedJson(const pb::EncodedKvTxnReply& reply) {
  const auto response = [](const std::string& one) {
    return R"({"response":{)" + ResponseMembers(sm::ParseRow<meta::TxnOpResponse>(one)) + "}}}";
  };
  return R"({"executed_branch":)" + NumberOrNull(reply.has_executed_branch(), reply.executed_branch()) +
         R"(,"responses":[)" + JoinTexts(reply.responses(), ",", response) + "]}";
}

std::string ExpectedJson(const pb::UpsertReply& reply) {
  return R"({"ident":null,"prev":)" + (reply.has_prev() ? ExpectedJson(reply.prev()) : "null") + R"(,"result":)" +
         (reply.has_result() ? ExpectedJson(reply.result()) : "null") + "}";
}

}  // namespace metasrv::sim
