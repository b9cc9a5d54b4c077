#include "json/reply_json.h"

#include <tuple>
#include <type_traits>

#include "json/message_json.h"

namespace metasrv::json {
namespace {

void WriteRecordOrNull(JsonWriter& w, const std::optional<meta::SeqV>& record) {
  record.has_value() ? WriteMessage(w, *record) : w.Null();
}

// `{"ident":null,"prev":..,"result":..}`
void WriteChange(JsonWriter& w, const pb::UpsertReply& reply) {
  w.Raw(R"({"ident":null,"prev":)");
  reply.has_prev() ? WriteMessage(w, reply.prev()) : w.Null();
  w.Key("result");
  reply.has_result() ? WriteMessage(w, reply.result()) : w.Null();
  w.EndObject();
}

void WriteReply(JsonWriter& w, const auto& reply) {
  WriteMessage(w, ShapeOf<std::remove_cvref_t<decltype(reply)>, Dialect::kReply>(), reply);
}

// A malformed response, which no node makes, shows as far as it can be parsed.
meta::KvTransactionReply Decoded(const pb::EncodedKvTxnReply& encoded) {
  meta::KvTransactionReply reply;
  if (encoded.has_executed_branch()) reply.set_executed_branch(encoded.executed_branch());
  for (const std::string& response : encoded.responses()) {
    std::ignore = reply.add_responses()->ParseFromString(response);
  }
  return reply;
}

void WriteAppliedState(JsonWriter& w, const pb::AppliedState& state) {
  switch (state.reply_case()) {
    case pb::AppliedState::kKv: return WriteVariant(w, "KV", [&] { WriteChange(w, state.kv()); });
    case pb::AppliedState::kKvTransaction:
      return WriteVariant(w, "KvTransactionReply", [&] { WriteReply(w, Decoded(state.kv_transaction())); });
    case pb::AppliedState::kNode: return WriteVariant(w, "Node", [&] { WriteReply(w, state.node()); });
    case pb::AppliedState::kTransaction:
    case pb::AppliedState::REPLY_NOT_SET: return w.String("None");
  }
}

}  // namespace

std::string UpsertReplyJson(const pb::UpsertReply& reply) {
  return JsonText([&](JsonWriter& w) { WriteChange(w, reply); });
}

std::string PongJson() { return "\"Pong\""; }
std::string JoinReplyJson() { return "{\"Join\":null}"; }
std::string LeaveReplyJson() { return "{\"Leave\":null}"; }

std::string AppliedStateJson(const pb::AppliedState& state) {
  return JsonText([&](JsonWriter& w) { WriteVariant(w, "AppliedState", [&] { WriteAppliedState(w, state); }); });
}

std::string GetReplyJson(const std::optional<meta::SeqV>& record) {
  return JsonText([&](JsonWriter& w) { WriteVariant(w, "GetKV", [&] { WriteRecordOrNull(w, record); }); });
}

std::string MGetReplyJson(const std::vector<std::optional<meta::SeqV>>& records) {
  return JsonText([&](JsonWriter& w) {
    WriteVariant(w, "MGetKV", [&] {
      w.BeginArray();
      for (const auto& record : records) WriteRecordOrNull(w, record);
      w.EndArray();
    });
  });
}

std::string ListReplyJson(const std::vector<std::pair<std::string, meta::SeqV>>& records) {
  return JsonText([&](JsonWriter& w) {
    WriteVariant(w, "ListKV", [&] {
      w.BeginArray();
      for (const auto& [key, record] : records) {
        w.BeginArray();
        w.String(key);
        WriteMessage(w, record);
        w.EndArray();
      }
      w.EndArray();
    });
  });
}

}  // namespace metasrv::json
