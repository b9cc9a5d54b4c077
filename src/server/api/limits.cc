#include "server/api/limits.h"

#include <google/protobuf/repeated_field.h>

#include <algorithm>

#include "log.pb.h"
#include "sm/operation_traits.h"
#include "sm/operations.h"

namespace metasrv::server {
namespace {

using Refusal = std::optional<std::string>;
using Operations = google::protobuf::RepeatedPtrField<meta::TxnOp>;

// Long keys are cut for the error text, between two characters.
std::string Shown(const std::string& key) {
  std::size_t length = std::min(key.size(), std::size_t{64});
  while (length > 0 && length < key.size() && (static_cast<unsigned char>(key[length]) >> 6) == 2) --length;
  return "'" + key.substr(0, length) + (length < key.size() ? "…'" : "'");
}

bool Fits(std::uint64_t bytes, std::uint64_t max) { return max == 0 || bytes <= max; }

std::string TooLong(const std::string& what, std::uint64_t bytes, std::uint64_t max, const char* key) {
  return what + " has " + std::to_string(bytes) + " bytes, at most " + std::to_string(max) +
         " are allowed: split or shorten it, or raise `grpc_limits." + key + "`";
}

class Judge {
 public:
  explicit Judge(const RequestLimits& limits) : limits_(limits) {}

  [[nodiscard]] Refusal Key(const std::string& key) const {
    if (Fits(key.size(), limits_.key_bytes_max)) return std::nullopt;
    return TooLong("the key " + Shown(key), key.size(), limits_.key_bytes_max, "key_bytes_max");
  }

  [[nodiscard]] Refusal Record(const std::string& key, const std::string& value) const {
    if (auto refusal = Key(key)) return refusal;
    if (Fits(value.size(), limits_.value_bytes_max)) return std::nullopt;
    return TooLong("the value of " + Shown(key), value.size(), limits_.value_bytes_max, "value_bytes_max");
  }

  [[nodiscard]] Refusal Operation(const meta::TxnOp& op) const {
    const auto record = sm::WrittenBy(op);
    if (!record) return std::nullopt;
    if (record->counter != nullptr) {
      if (auto refusal = Key(*record->counter)) return refusal;
      // Every number has the same length there.
      return Record(*record->key + sm::SequentialSuffix(0), *record->value);
    }
    return record->value != nullptr ? Record(*record->key, *record->value) : Key(*record->key);
  }

  [[nodiscard]] Refusal All(const Operations& operations) const {
    for (const meta::TxnOp& op : operations) {
      if (auto refusal = Operation(op)) return refusal;
    }
    return std::nullopt;
  }

  [[nodiscard]] Refusal Branches(const auto& branches) const {
    for (const auto& branch : branches) {
      if (auto refusal = All(branch.operations())) return refusal;
    }
    return std::nullopt;
  }

 private:
  const RequestLimits& limits_;
};

}  // namespace

std::optional<std::string> WhyTooLarge(const pb::Command& command, const RequestLimits& limits) {
  const Judge judge(limits);
  if (command.has_upsert_kv()) {
    const pb::UpsertKv& upsert = command.upsert_kv();
    if (!upsert.value().has_update()) return std::nullopt;
    return judge.Record(upsert.key(), upsert.value().update());
  }
  if (command.has_kv_transaction()) return judge.Branches(command.kv_transaction().branches());
  const meta::TxnRequest& txn = command.transaction();
  if (auto refusal = judge.Branches(txn.operations())) return refusal;
  if (auto refusal = judge.All(txn.if_then())) return refusal;
  return judge.All(txn.else_then());
}

}  // namespace metasrv::server
