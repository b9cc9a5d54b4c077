#pragma once

#include <optional>
#include <string>
#include <vector>

#include "log.pb.h"
#include "sm/store.h"

namespace metasrv::sm {

// A "later operation" is a transaction operation that the first release does not have. Its field in meta::TxnOp is
// numbered from kFirstLaterFieldNumber on, which upstream is unlikely to reach. An older version skips an unknown
// field, and would diverge from its peers. Three rules prevent this:
//
// - A feature with the operation's name (kv-semantics.md §9) stays off until an operator confirms that all nodes
//   support it.
// - An entry with such an operation is a pb::LaterCommand, at which an older version stops instead of diverging.
// - In any other entry, an older version treats the operation as empty, so every version does the same.
inline constexpr int kFirstLaterFieldNumber = 1000;

[[nodiscard]] inline bool IsLaterOperation(const meta::TxnOp& operation) {
  return operation.request_case() >= kFirstLaterFieldNumber;
}

// Returns the names of the later operations.
[[nodiscard]] std::vector<std::string> LaterOperations();

// Returns an error text with the remedy if `command` uses an operation whose feature is off, and nullopt otherwise.
[[nodiscard]] std::optional<std::string> DisabledOperationError(const pb::Command& command, const Reader& state);

// Replaces each later operation in `command` by an empty operation, which is how an older version reads it.
void ClearLaterOperations(pb::Command& command);

}  // namespace metasrv::sm
