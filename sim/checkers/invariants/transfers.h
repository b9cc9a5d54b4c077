#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "peer.pb.h"
#include "sim/checkers/invariants/node_view.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kTransfersResume = {
    "an interrupted snapshot resumes",
    "A sender starts a snapshot again from its first chunk only if the receiver may hold chunks of another one.",
    "docs/decisions/0017"};

class Transfers {
 public:
  explicit Transfers(Verdict& verdict) : verdict_(verdict) {}

  void OnOffer(NodeId sender, NodeId receiver, const pb::SnapshotOffer& offer);

 private:
  Verdict& verdict_;
  std::map<NodeId, std::set<std::pair<NodeId, std::string>>> offered_;  // by receiver: senders and their snapshots
};

}  // namespace metasrv::sim
