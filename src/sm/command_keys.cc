#include "sm/command_keys.h"

#include <tuple>

#include "sm/later_operations.h"
#include "sm/operation_traits.h"

namespace metasrv::sm {
namespace {

using Keys = std::vector<std::string_view>;

void AddKeys(const meta::TxnCondition& condition, Keys& keys) {
  if (!condition.has_keys_with_prefix()) keys.push_back(condition.key());
}

void AddKeys(const meta::BooleanExpression& expression, Keys& keys) {
  for (const auto& child : expression.sub_expressions()) AddKeys(child, keys);
  for (const auto& condition : expression.conditions()) AddKeys(condition, keys);
}

void AddKeys(const pb::Predicate& predicate, Keys& keys) {
  if (predicate.has_leaf()) return AddKeys(predicate.leaf(), keys);
  for (const auto& child : (predicate.has_all() ? predicate.all() : predicate.any()).children()) AddKeys(child, keys);
}

void AddKeys(const meta::TxnOp& operation, Keys& keys) {
  if (const auto written = WrittenBy(operation)) {
    keys.push_back(written->counter != nullptr ? *written->counter : *written->key);
  }
  if (operation.has_get()) keys.push_back(operation.get().key());
  if (operation.has_delete_()) keys.push_back(operation.delete_().key());
}

void AddWritten(const meta::TxnOp& operation, KeySet::Items& items) {
  // Later deletions and expiries may then take along keys that their own entries do not name.
  if (IsCascadeOperation(operation)) return items.push_back({"", true});
  switch (operation.request_case()) {
    case meta::TxnOp::kPut: return items.push_back({operation.put().key()});
    case meta::TxnOp::kDelete: return items.push_back({operation.delete_().key()});
    case meta::TxnOp::kFetchIncreaseU64: return items.push_back({operation.fetch_increase_u64().key()});
    case meta::TxnOp::kDeleteByPrefix: return items.push_back({operation.delete_by_prefix().prefix(), true});
    case meta::TxnOp::kDeleteFirst: return items.push_back({operation.delete_first().prefix(), true});
    case meta::TxnOp::kPutSequential:
      items.push_back({operation.put_sequential().sequence_key()});
      return items.push_back({operation.put_sequential().prefix(), true});
    case meta::TxnOp::kPutCascadeKey:
    case meta::TxnOp::kEnableCascade:
    case meta::TxnOp::kGet:
    case meta::TxnOp::REQUEST_NOT_SET: return;
  }
}

void ForEachOperation(const pb::Command& command, const auto& visit) {
  std::ignore = AnyOperation(command, [&visit](const meta::TxnOp& operation) {
    visit(operation);
    return false;
  });
}

}  // namespace

void AddNamedKeys(const pb::Command& command, Keys& keys) {
  if (command.has_upsert_kv()) keys.push_back(command.upsert_kv().key());
  for (const auto& condition : command.transaction().condition()) AddKeys(condition, keys);
  for (const auto& branch : command.transaction().operations()) AddKeys(branch.predicate(), keys);
  for (const auto& branch : command.kv_transaction().branches()) AddKeys(branch.predicate(), keys);
  ForEachOperation(command, [&keys](const meta::TxnOp& operation) { AddKeys(operation, keys); });
}

void AddWrittenKeys(const pb::Command& command, KeySet::Items& items) {
  if (command.has_upsert_kv()) items.push_back({command.upsert_kv().key()});
  ForEachOperation(command, [&items](const meta::TxnOp& operation) { AddWritten(operation, items); });
}

}  // namespace metasrv::sm
