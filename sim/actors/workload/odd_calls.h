#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/actors/workload/api_clients.h"

namespace metasrv::sim {

// An unusual call that the regular workload never makes, and how it must end if the node is able to serve it.
struct OddCall {
  enum class Caller : std::uint8_t { kWriter, kReader, kTool };  // a tool calls the raft port

  ApiCall call;
  net::Code code = net::Code::kOk;
  std::string text = {};  // a substring of the expected status text
  Caller caller = Caller::kWriter;
  std::string answer = {};   // a substring of the expected first message
  std::string refusal = {};  // a substring of another status text that is acceptable too
  std::string audited = {};  // the action that the audit trail must record
};

// Returns calls that a node must refuse, calls just within a limit, and status calls.
[[nodiscard]] std::vector<OddCall> MakeOddCalls(const RunOptions& options);

}  // namespace metasrv::sim
