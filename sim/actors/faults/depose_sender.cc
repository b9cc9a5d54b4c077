#include <algorithm>
#include <vector>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class DeposeSender final : public Fault {
 public:
  using Fault::Fault;
  void OnSnapshotChunk(const io::Packet& packet, std::string& /*bytes*/) override {
    MaybeDepose(packet.from, packet.to);
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    // The start of a transfer is a trigger too, because a small snapshot has only one chunk.
    if (event.kind == TraceKind::kSnapshotReceiveStarted) MaybeDepose(NodeId(event.a), node);
    if (event.kind == TraceKind::kTermChanged) Release(node);
  }

 private:
  void MaybeDepose(NodeId from, NodeId to) {
    if (!tools_.Chance("chance", to, tools_.Rate())) return;
    tools_.Later(Duration(), [this, from, to] { Depose(from, to); });
  }

  void Depose(NodeId from, NodeId to) {
    if (!tools_.Leads(from) || world_.Paused(from)) return;
    // The receiver cannot be the successor, because it lacks the state.
    std::vector<NodeId> successors = cluster_.ids();
    std::erase_if(successors, [&](NodeId id) { return id == from || id == to || cluster_.LearnsOnly(id); });
    if (successors.empty()) return;
    tools_.Hit();
    cluster_.network().ClogOneWay(from, to);
    held_.push_back({from, to});
    tools_.Transfer(from, successors[tools_.Draw("heir", 0, successors.size() - 1)]);
    tools_.Later(tools_.FailoverTime(), [this, to] { Release(to); });
  }

  // Delivers the delayed chunks. By now the receiver usually knows the next leader, but has no new snapshot offer yet.
  void Release(NodeId to) {
    const auto released = std::ranges::partition(held_, [to](const Link& link) { return link.to != to; });
    for (const Link& link : released) {
      tools_.Later(Duration(), [this, link] { cluster_.network().ClogOneWay(link.from, link.to, false); });
    }
    held_.erase(released.begin(), released.end());
  }

  struct Link {
    NodeId from;
    NodeId to;
  };
  std::vector<Link> held_;
};

}  // namespace

extern const FaultKind k_depose_sender = {
    .name = "depose_sender",
    .group = FaultGroup::kTriggered,
    .line =
        "whoever sends a snapshot is asked to hand leadership over, and the rest of the snapshot arrives right after "
        "the receiver has heard of the next leader",
    .options = {PpmPerEvent("depose_sender_ppm", 100'000, 20'000, 300'000)},
    .themes = {Theme::kSnapshots, Theme::kLeaderships},
    .sees_chunks = true,
    .make = Make<DeposeSender>,
};

}  // namespace metasrv::sim
