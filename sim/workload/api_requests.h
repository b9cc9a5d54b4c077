#pragma once

#include <optional>
#include <string>
#include <vector>

#include "log.pb.h"
#include "net/client_session.h"
#include "node/client_api.h"
#include "sim/checkers/oracle.h"
#include "sim/cluster/api_port.h"
#include "sim/workload/api_clients.h"
#include "sim/workload/command_maker.h"

namespace metasrv::sim {

// What the simulator's operations are on the wire, and what the answers mean to its judges.

// None: no call of the API is made for it alone.
[[nodiscard]] std::optional<ApiCall> ToCall(std::uint64_t operation, const pb::Command& command);
// What became of the write. The reply of an upsert is left out: it is text, see UpsertText.
[[nodiscard]] node::Outcome ToResult(const pb::Command& command, const net::CallEnd& end,
                                     const std::vector<std::string>& messages);
// What an upsert was answered with.
[[nodiscard]] std::string UpsertText(const std::vector<std::string>& messages);

// The part of a plan that one call can read: its keys, or else its first list. Requires: it has one.
[[nodiscard]] ReadPlan FirstOf(const ReadPlan& plan);
// Requires: FirstOf made the plan.
[[nodiscard]] ApiCall ToCall(std::uint64_t operation, const ReadPlan& plan);
// Requires: the same plan.
[[nodiscard]] ReadSeen ToSeen(const ReadPlan& plan, const ApiLedger::View& view,
                              const std::vector<std::string>& messages);

}  // namespace metasrv::sim
