#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "log.pb.h"
#include "meta.pb.h"

namespace metasrv::sm {

// The record that a transaction operation writes, for code that validates or displays operations without running them.
struct WrittenRecord {
  const std::string* key = nullptr;      // the key, or its prefix for a sequential put
  const std::string* value = nullptr;    // null if the operation writes a number, or keeps the value
  const std::string* counter = nullptr;  // the key of a counter that the operation also writes
  std::optional<std::uint64_t> expire_at;
  std::optional<std::uint64_t> ttl_ms;
};

// Returns nullopt for an operation that only reads or deletes. The pointers in the result refer into `operation`.
[[nodiscard]] std::optional<WrittenRecord> WrittenBy(const meta::TxnOp& operation);

// Returns true if `holds` is true for any operation in any branch of `command`. It asks in the order of the branches.
[[nodiscard]] bool AnyOperation(const pb::Command& command, const auto& holds) {
  const auto any = [&](const auto& operations) { return std::ranges::any_of(operations, holds); };
  const auto any_of_branch = [&](const auto& branch) { return any(branch.operations()); };
  const meta::TxnRequest& txn = command.transaction();
  return std::ranges::any_of(txn.operations(), any_of_branch) || any(txn.if_then()) || any(txn.else_then()) ||
         std::ranges::any_of(command.kv_transaction().branches(), any_of_branch);
}

// Calls `change` for each operation in each branch of `command`.
void ChangeOperations(pb::Command& command, const auto& change) {
  const auto change_branches = [&](auto& branches) {
    for (auto& branch : branches) std::ranges::for_each(*branch.mutable_operations(), change);
  };
  if (command.has_kv_transaction()) change_branches(*command.mutable_kv_transaction()->mutable_branches());
  if (!command.has_transaction()) return;
  meta::TxnRequest& txn = *command.mutable_transaction();
  change_branches(*txn.mutable_operations());
  std::ranges::for_each(*txn.mutable_if_then(), change);
  std::ranges::for_each(*txn.mutable_else_then(), change);
}

}  // namespace metasrv::sm
