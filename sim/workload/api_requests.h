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

// Requires: the command is an upsert or a transaction.
[[nodiscard]] ApiCall ToCall(std::uint64_t operation, const pb::Command& command);
// The same as `Forward` of the raft port, which takes no request id.
[[nodiscard]] ApiCall ToToolCall(std::uint64_t operation, const pb::Command& command);
// A `KvReadV1` of the client port as `KvReadV1` or `Forward` of the raft port.
[[nodiscard]] ApiCall ToToolCall(ApiCall read);

// What became of a write.
struct ApiWriteEnd {
  node::Outcome result = {};
  std::optional<std::string> json = {};  // the reply, if it came as text; then `result` lacks it
  bool is_of_tool = false;
};
[[nodiscard]] ApiWriteEnd ToWriteEnd(const pb::Command& command, bool is_of_tool, const net::CallEnd& end,
                                     const std::vector<std::string>& messages);
// ApiWriteEnd::json of a write whose entry answers `reply`.
[[nodiscard]] std::string ExpectedReplyText(const pb::Command& command, bool is_of_tool, const pb::AppliedState& reply);

// Requires: the plan has either keys or one list.
[[nodiscard]] ApiCall ToCall(std::uint64_t operation, const ReadPlan& plan);
// A `KvReadV1` of one key, without an operation number.
[[nodiscard]] ApiCall ToGetCall(const std::string& key);
// Requires: the plan of ToCall.
[[nodiscard]] ReadSeen ToSeen(const ReadPlan& plan, const ApiLedger::View& view,
                              const std::vector<std::string>& messages);

}  // namespace metasrv::sim
