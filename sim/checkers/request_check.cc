#include "sim/checkers/request_check.h"

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "sim/model/admission.h"

namespace metasrv::sim {
namespace {

// Serializes only the responses of a transaction's reply. The raft port logs a Transaction as a KvTransaction, whose
// reply identifies the executed branch differently.
std::string ResponsesOf(const pb::AppliedState& reply) {
  pb::EncodedTxnReply responses;
  *responses.mutable_responses() =
      reply.has_transaction() ? reply.transaction().responses() : reply.kv_transaction().responses();
  return responses.SerializeAsString();
}

bool HaveSameOutcome(const pb::Command& one, const pb::Command& other, const ModelState& before) {
  const ModelStep a = Model(before).Apply(one);
  const ModelStep b = Model(before).Apply(other);
  const auto is_same = [](const ModelChange& x, const ModelChange& y) {
    return x.key == y.key && SameRecord(x.after, y.after);
  };
  if (!std::ranges::equal(a.changes, b.changes, is_same)) return false;
  if (one.cmd_case() == other.cmd_case()) return a.reply.SerializeAsString() == b.reply.SerializeAsString();
  return ResponsesOf(a.reply) == ResponsesOf(b.reply);
}

// Replaces the value of every field `ttl_ms` in `message`, at any depth, by `change(value)`.
void ChangeTtls(google::protobuf::Message& message, const std::function<std::uint64_t(std::uint64_t)>& change) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const auto* field : fields) {
    if (field->name() == "ttl_ms") {
      reflection.SetUInt64(&message, field, change(reflection.GetUInt64(message, field)));
    } else if (field->message_type() != nullptr && field->is_repeated()) {
      for (int i = 0; i < reflection.FieldSize(message, field); ++i)
        ChangeTtls(*reflection.MutableRepeatedMessage(&message, field, i), change);
    } else if (field->message_type() != nullptr) {
      ChangeTtls(*reflection.MutableMessage(&message, field), change);
    }
  }
}

// Adds 5 % to `ttl`, as a leader does while log time may lag (decision 0006). TtlDuration checks when the leader must
// do so.
std::uint64_t ExtendedTtl(std::uint64_t ttl) {
  return static_cast<std::uint64_t>(std::min<__uint128_t>((__uint128_t{ttl} * 21 + 19) / 20, UINT64_MAX));
}

bool IsEquivalent(const pb::Command& sent, const pb::Command& logged, const ModelState& before) {
  if (sent.SerializeAsString() == logged.SerializeAsString()) return true;
  return sent.request_id() == logged.request_id() && HaveSameOutcome(sent, logged, before);
}

}  // namespace

std::vector<std::uint64_t> TtlsOf(pb::Command command) {
  std::vector<std::uint64_t> ttls;
  ChangeTtls(command, [&ttls](std::uint64_t ttl) { return ttls.emplace_back(ttl); });
  std::ranges::sort(ttls);
  return ttls;
}

void CheckRequest(const pb::Command& sent, const pb::Command& logged, const ModelState& before, Verdict& verdict) {
  if (HasDeleteFirst(logged) && !before.features.contains("delete_first")) {
    verdict.Broken(kLaterOperationsWait, logged.ShortDebugString());
  }
  if (const auto refusal = ModelRefusalOf(logged)) verdict.Broken(kInvalidStaysOut, *refusal);
  pb::Command stamped = sent;
  stamped.set_time_ms(logged.time_ms());
  if (logged.has_origin()) *stamped.mutable_origin() = logged.origin();
  if (IsEquivalent(stamped, logged, before)) return;
  ChangeTtls(stamped, ExtendedTtl);
  if (IsEquivalent(stamped, logged, before)) return;
  verdict.Broken(kEntryIsRequest, "sent: " + sent.ShortDebugString() + "; logged: " + logged.ShortDebugString());
}

}  // namespace metasrv::sim
