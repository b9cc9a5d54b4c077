#pragma once

#include <optional>
#include <string>
#include <vector>

#include "log.pb.h"
#include "net/client_session.h"
#include "node/client_api.h"
#include "sim/actors/workload/api_clients.h"
#include "sim/actors/workload/command_maker.h"
#include "sim/checkers/truth/api_ledger.h"
#include "sim/checkers/truth/oracle.h"
#include "sim/cluster/api_port.h"

namespace metasrv::sim {

// Converts the simulator's operations to gRPC calls, and their responses to what the checkers compare.

// Requires: the command is an upsert or a transaction.
[[nodiscard]] ApiCall ToCall(std::uint64_t operation, const pb::Command& command);
// Like ToCall, but as a `Forward` call to the raft port, which accepts no request id.
[[nodiscard]] ApiCall ToToolCall(std::uint64_t operation, const pb::Command& command);
// Converts a `KvReadV1` call for the client port into `KvReadV1` or `Forward` for the raft port.
[[nodiscard]] ApiCall ToToolCall(ApiCall read);

// The outcome of a write, as its client saw it.
struct ApiWriteEnd {
  node::Outcome result = {};
  std::optional<std::string> json = {};  // the reply if it came as JSON, in which case `result` lacks it
  bool is_of_tool = false;               // The write was sent to the raft port.
};
[[nodiscard]] ApiWriteEnd ToWriteEnd(const pb::Command& command, bool is_of_tool, const net::CallEnd& end,
                                     const std::vector<std::string>& messages);
// Returns the expected ApiWriteEnd::json of a write whose log entry produced `reply`.
[[nodiscard]] std::string ExpectedReplyText(const pb::Command& command, bool is_of_tool, const pb::AppliedState& reply);

// Requires: the plan has either keys or one list.
[[nodiscard]] ApiCall ToCall(std::uint64_t operation, const ReadPlan& plan);
// Returns a `KvReadV1` call for one key, without an operation number.
[[nodiscard]] ApiCall ToGetCall(const std::string& key);
// Converts the response `messages` for the oracle. Requires: the call was made by ToCall from the same `plan`.
[[nodiscard]] ReadSeen ToReadSeen(const ReadPlan& plan, const ApiLedger::View& view,
                                  const std::vector<std::string>& messages);

}  // namespace metasrv::sim
