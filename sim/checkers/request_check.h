#pragma once

#include <cstdint>
#include <vector>

#include "sim/base/verdict.h"
#include "sim/model/model.h"

namespace metasrv::sim {

inline constexpr Property kEntryIsRequest = {
    "an entry holds its request",
    "The command in the log has the request id, the effects and the responses of the one that the client sent.",
    "docs/ARCHITECTURE.md, walk 1"};

inline constexpr Property kLaterOperationsWait = {
    "a later operation waits for its feature",
    "The log has an operation that earlier versions lack only after the operator has enabled it.",
    "kv-semantics.md §9"};

inline constexpr Property kInvalidStaysOut = {
    "an invalid write stays out of the log",
    "No client's entry writes a link, has an AsIs or an unknown operation, or names an owner that cannot be one.",
    "kv-semantics.md §16.3"};

// Returns every time to live in `command`, sorted.
[[nodiscard]] std::vector<std::uint64_t> TtlsOf(pb::Command command);

// Checks that the `logged` command is equivalent to the one that the client has `sent`. Decoding and forwarding may
// change a command's form, so both are applied to `before`, the preceding state, and their outcomes are compared.
void CheckRequest(const pb::Command& sent, const pb::Command& logged, const ModelState& before, Verdict& verdict);

}  // namespace metasrv::sim
