#pragma once

#include <cstdint>
#include <vector>

#include "sim/checkers/verdict.h"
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

// Every time to live in `command`, sorted.
[[nodiscard]] std::vector<std::uint64_t> TtlsOf(pb::Command command);

// Decoding and forwarding may change the form of a command, so both are run on `before`, the state that precedes it.
void CheckRequest(const pb::Command& sent, const pb::Command& logged, const ModelState& before, Verdict& verdict);

}  // namespace metasrv::sim
