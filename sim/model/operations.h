#pragma once

#include "log.pb.h"

namespace metasrv::sim {

// Calls `visit` for each operation in every branch of `command`, also of those that would not run.
void VisitOperations(const pb::Command& command, const auto& visit) {
  const auto visit_all = [&visit](const auto& operations) {
    for (const meta::TxnOp& operation : operations) visit(operation);
  };
  for (const auto& branch : command.kv_transaction().branches()) visit_all(branch.operations());
  for (const auto& branch : command.transaction().operations()) visit_all(branch.operations());
  visit_all(command.transaction().if_then());
  visit_all(command.transaction().else_then());
}

// Does the same, but lets `change` modify them.
void ChangeOperations(pb::Command& command, const auto& change) {
  const auto change_all = [&change](auto* operations) {
    for (meta::TxnOp& operation : *operations) change(operation);
  };
  if (command.has_kv_transaction()) {
    for (auto& branch : *command.mutable_kv_transaction()->mutable_branches()) change_all(branch.mutable_operations());
  } else if (command.has_transaction()) {
    meta::TxnRequest& txn = *command.mutable_transaction();
    for (auto& branch : *txn.mutable_operations()) change_all(branch.mutable_operations());
    change_all(txn.mutable_if_then());
    change_all(txn.mutable_else_then());
  }
}

}  // namespace metasrv::sim
