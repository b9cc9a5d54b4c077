#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/workload/api_clients.h"

namespace metasrv::sim {

// A call that the workload does not make, and how it must end if the node can serve it.
struct OddCall {
  enum class Caller : std::uint8_t { kWriter, kReader, kTool };  // a tool calls the raft port

  ApiCall call;
  net::Code code = net::Code::kOk;
  std::string text = {};  // a part of the status text
  Caller caller = Caller::kWriter;
  std::string answer = {};   // a part of the first message
  std::string refusal = {};  // a part of a status text with which it may also end
  std::string audited = {};  // the action of its audit line
};

// Those that a node must refuse, those just within a limit, and status calls.
[[nodiscard]] std::vector<OddCall> MakeOddCalls(const RunOptions& options);

}  // namespace metasrv::sim
