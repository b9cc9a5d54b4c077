#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "net/status.h"
#include "node/client_api.h"
#include "sim/base/options.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kErrorsAreDocumented = {
    "errors are as documented",
    "A valid read or write fails only with a status that the manual lists for its call, and hits only limits that the "
    "run has lowered. An invalid write is told its first offence. Clients decide by the code whether to retry.",
    "grpc-api.md §1.5"};

inline constexpr Property kUnknownOnlyAtDeadline = {
    "an outcome is unknown only when waiting cannot tell",
    "A node waits for the log to decide a write that it has proposed until that write's deadline, also after it has "
    "lost its leadership.",
    "docs/decisions/0030"};

inline constexpr std::string_view kCascadesAreOff =
    "cascade operations need the state-machine feature `cascade_key`, which is off";

// The refusals that a write may get because of what it asks for.
struct Refusals {
  std::optional<std::string> invalid = std::nullopt;  // The message, if the write is invalid.
  bool needs_cascade_switch = false;
  bool has_delete_first = false;
};

// Checks that `error`, which a node has returned for a well-formed call of `method` on the client port, is documented
// and possible under `options`.
void CheckError(std::string_view method, const net::Status& error, const RunOptions& options, Verdict& verdict,
                const Refusals& refusals = {});

// Checks that `node` has not given up a write too early. The write ended with `outcome` after `waited`, by the node's
// clock. It may fail for lack of a leader only after `leader_wait`, and time out only after `write_timeout`.
void CheckWriteWait(NodeId node, const node::Outcome& outcome, Duration waited, const RunOptions& options,
                    Verdict& verdict);

}  // namespace metasrv::sim
