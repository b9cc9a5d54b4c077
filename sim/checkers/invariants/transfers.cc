#include "sim/checkers/invariants/transfers.h"

namespace metasrv::sim {

void Transfers::OnOffer(NodeId sender, NodeId receiver, const pb::SnapshotOffer& offer) {
  auto& offered = offered_[receiver];
  offered.emplace(sender, offer.snapshot().SerializeAsString());
  if (!offer.afresh() || offered.size() > 1 || WasOfferedBeforeFork(receiver)) return;
  verdict_.Broken(kTransfersResume, Name(sender) + " discards what " + Name(receiver) + " has of its snapshot");
}

bool Transfers::WasOfferedBeforeFork(NodeId receiver) const {
  return parent_ != nullptr && (parent_->offered_.contains(receiver) || parent_->WasOfferedBeforeFork(receiver));
}

}  // namespace metasrv::sim
