#include "sim/checkers/status_check.h"

#include <algorithm>

#include "sim/checkers/invariants/node_view.h"
#include "sm/read.h"

namespace metasrv::sim {

void CheckStatus(NodeId node, const node::NodeStatus& status, const sm::Reader& state, Verdict& verdict) {
  const auto demand = [&](bool is_same, const char* what) {
    if (!is_same) verdict.Broken(kStatusOfState, Name(node) + " reports another " + what + " than its rows hold");
  };
  const auto is_same_node = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.SerializeAsString() == b.second.SerializeAsString();
  };
  demand(status.last_applied == sm::ReadLastApplied(state), "applied entry");
  demand(status.last_seq == sm::ReadLastSeq(state), "sequence number");
  demand(std::ranges::equal(status.nodes, sm::ReadNodes(state), is_same_node), "node table");
}

}  // namespace metasrv::sim
