#include "sim/checkers/process/status_check.h"

#include <algorithm>

#include "sim/checkers/rows_check.h"
#include "sm/read.h"

namespace metasrv::sim {

void CheckStatus(NodeId node, const node::NodeStatus& status, const sm::Reader& state, Verdict& verdict) {
  const auto demand = [&](bool is_same, const char* what) {
    if (!is_same) verdict.Broken(kStatusOfState, Name(node) + " reports another " + what + " than its rows hold");
  };
  const auto is_same_node = [](const auto& a, const auto& b) {
    return a.first.value() == b.first && a.second.SerializeAsString() == b.second.SerializeAsString();
  };
  demand(status.last_applied == sm::ReadLastApplied(state), "applied entry");
  const ModelState held = DecodeRows(state).state;
  demand(status.last_seq == held.last_seq, "sequence number");
  demand(std::ranges::equal(status.nodes, held.nodes, is_same_node), "node table");
}

}  // namespace metasrv::sim
