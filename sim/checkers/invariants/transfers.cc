#include "sim/checkers/invariants/transfers.h"

namespace metasrv::sim {

void Transfers::OnOffer(NodeId sender, NodeId receiver, const pb::SnapshotOffer& offer) {
  auto& offered = offered_[receiver];
  offered.emplace(sender, offer.snapshot().SerializeAsString());
  if (!offer.afresh() || offered.size() > 1) return;
  verdict_.Broken(kTransfersResume, Name(sender) + " discards what " + Name(receiver) + " has of its snapshot");
}

}  // namespace metasrv::sim
