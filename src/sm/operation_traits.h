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
  const std::string* value = nullptr;    // null if the operation writes a number
  const std::string* counter = nullptr;  // the key of a counter that the operation also writes
  std::optional<std::uint64_t> expire_at;
  std::optional<std::uint64_t> ttl_ms;
};

// Returns nullopt for an operation that only reads or deletes. The pointers in the result refer into `operation`.
[[nodiscard]] std::optional<WrittenRecord> WrittenBy(const meta::TxnOp& operation);

// Returns true if `holds` is true for any operation in any branch of `command`.
[[nodiscard]] bool AnyOperation(const pb::Command& command, const auto& holds) {
  const auto any = [&](const auto& operations) { return std::ranges::any_of(operations, holds); };
  const auto any_of_branch = [&](const auto& branch) { return any(branch.operations()); };
  const meta::TxnRequest& txn = command.transaction();
  return any(txn.if_then()) || any(txn.else_then()) || std::ranges::any_of(txn.operations(), any_of_branch) ||
         std::ranges::any_of(command.kv_transaction().branches(), any_of_branch);
}

}  // namespace metasrv::sm
