#include <algorithm>
#include <map>

#include "consensus/core.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// Rolls a disk back to an earlier image. Raft survives that only if no node relies on what is forgotten: the node has
// not voted since the image, and all other nodes have every entry that it has acknowledged.
class OldImage final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    // An image of a corrupt state would bring the corruption back after its repair.
    if (truth_.DirectoryOf(node).health == DirectoryHealth::kCorruptState) return;
    const auto image = images_.find(node);
    if (image == images_.end() ||
        tools_.ReachesLimit(Limit::kRollback, !IsSafeToRollBack(node, image->second.ledger.acknowledged()))) {
      images_.insert_or_assign(node, cluster_.storage(node).TakeVolume());
      return;
    }
    tools_.Hit();
    cluster_.Crash(node);
    cluster_.PutBack(node, image->second);
    images_.erase(image);
    world_.After(tools_.DrawDowntime(), [this, node] { cluster_.Start(node); });
  }

 private:
  [[nodiscard]] bool IsSafeToRollBack(NodeId node, const LogImage& old) const {
    const LogImage& now = cluster_.storage(node).IssuedLog();
    const auto leader = truth_.Leader();
    // The node's whole log must be committed, so that no acknowledgement in flight can still commit an entry.
    if (!leader || cluster_.Find(*leader)->raft().core().commit_end() < now.end()) return false;
    if (!cluster_.Running(node) || !tools_.MayLoseDisk(node) || !now.last()) return false;
    if (old.incarnation != now.incarnation || old.record != now.record || old.hard_state != now.hard_state ||
        old.last() == now.last())
      return false;
    // The image must have the current membership, which records the voters' directory ids.
    const std::optional<LogId> membership = cluster_.Find(*leader)->raft().core().membership().current_id();
    if (membership && membership->index >= old.end()) return false;
    return std::ranges::all_of(roster_.Members(), [&](NodeId other) {
      const LogImage& log = cluster_.storage(other).DurableLog();
      const Entry* entry = log.Find(now.last()->index);
      return other == node || (entry != nullptr && entry->id == *now.last());
    });
  }

  std::map<NodeId, Storage::Volume> images_;
};

}  // namespace

extern const FaultKind k_old_image = {
    .name = "old_image",
    .group = FaultGroup::kRecurring,
    .line = "the disk of a node goes back to an earlier image of itself, and the node to the others for what it lost",
    .options = {EveryMs("old_image_every_ms", 80'000, 100, 1000)},
    .themes = {Theme::kDisks},
    .make = Make<OldImage>,
};

}  // namespace metasrv::sim
