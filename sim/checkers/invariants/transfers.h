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

  // The directories of a fork may hold chunks from the cluster that they have left. `parent` outlives this.
  void StartAsFork(const Transfers& parent) { parent_ = &parent; }
  void OnOffer(NodeId sender, NodeId receiver, const pb::SnapshotOffer& offer);

 private:
  [[nodiscard]] bool WasOfferedBeforeFork(NodeId receiver) const;

  Verdict& verdict_;
  const Transfers* parent_ = nullptr;
  std::map<NodeId, std::set<std::pair<NodeId, std::string>>> offered_;  // by receiver: senders and their snapshots
};

}  // namespace metasrv::sim
