#include "sm/later_operations.h"

#include "sm/layout.h"
#include "sm/operation_traits.h"

namespace metasrv::sm {

std::vector<std::string> LaterOperations() {
  std::vector<std::string> names;
  const auto* type = meta::TxnOp::descriptor();
  for (int i = 0; i < type->field_count(); ++i) {
    if (type->field(i)->number() >= kFirstLaterFieldNumber) names.push_back(type->field(i)->name());
  }
  return names;
}

std::optional<std::string> DisabledOperationError(const pb::Command& command, const Reader& state) {
  std::string missing;
  const bool waits = AnyOperation(command, [&](const meta::TxnOp& operation) {
    if (!IsLaterOperation(operation)) return false;
    missing = meta::TxnOp::descriptor()->FindFieldByNumber(operation.request_case())->name();
    return !state.Get(FeatureRow(missing)).has_value();
  });
  if (!waits) return std::nullopt;
  return "the operation `" + missing +
         "` is off, since nodes of earlier versions lack it: upgrade all nodes, then run " +
         "`databend-metactl set-feature --feature " + missing + " --enable true` at the leader";
}

void ClearLaterOperations(pb::Command& command) {
  if (!AnyOperation(command, IsLaterOperation)) return;
  const auto forget = [](auto& operations) {
    for (meta::TxnOp& operation : operations) {
      if (IsLaterOperation(operation)) operation.Clear();
    }
  };
  if (command.has_kv_transaction()) {
    for (pb::KvTxnBranch& branch : *command.mutable_kv_transaction()->mutable_branches()) {
      forget(*branch.mutable_operations());
    }
    return;
  }
  meta::TxnRequest& txn = *command.mutable_transaction();
  forget(*txn.mutable_if_then());
  forget(*txn.mutable_else_then());
  for (meta::ConditionalOperation& branch : *txn.mutable_operations()) forget(*branch.mutable_operations());
}

}  // namespace metasrv::sm
