#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "log.pb.h"
#include "sm/store.h"

namespace metasrv::sm {

// A "later operation" is a transaction operation that the first release does not have. An older release skips its
// unknown field, and would diverge from its peers. Three rules prevent this:
//
// - The operation's feature (kv-semantics.md §9) stays off until all nodes support it and an operator switches it on.
// - An entry with such an operation is a pb::LaterCommand, in a field at which an older release stops.
// - In any other entry, an older release treats the operation as empty, so every release does the same.
inline constexpr std::string_view kCascadeFeature = "cascade_key";

[[nodiscard]] inline bool IsCascadeOperation(const meta::TxnOp& operation) {
  return operation.has_enable_cascade() || operation.has_put_cascade_key() || operation.put_sequential().has_owner();
}

[[nodiscard]] inline bool IsLaterOperation(const meta::TxnOp& operation) {
  return operation.has_delete_first() || IsCascadeOperation(operation);
}

// Returns the names of the features that later operations need.
[[nodiscard]] std::vector<std::string> LaterOperations();

// Returns an error text with the remedy if `command` uses an operation whose feature is off, and nullopt otherwise.
[[nodiscard]] std::optional<std::string> DisabledOperationError(const pb::Command& command, const Reader& state);

// Rewrites each operation for which `is_unknown` holds as a release without it reads it.
void ClearOperations(pb::Command& command, bool (*is_unknown)(const meta::TxnOp&));

}  // namespace metasrv::sm
