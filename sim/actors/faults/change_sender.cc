#include <algorithm>
#include <optional>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class ChangeSender final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (world_.now() < busy_until_ || cluster_.ids().size() < 3 || !cluster_.Running(node)) return;
    if (cluster_.LearnsOnly(node)) return;
    const auto settled = Millis(options_.election_min_ms);
    const Duration down = tools_.FailoverTime();
    const Duration alone = tools_.FailoverTime() * 2;
    busy_until_ = world_.now() + down + settled * 3 + alone;
    cluster_.Crash(node);
    tools_.Later(down, [this, settled, alone] { tools_.OnlyRead(std::nullopt, settled * 3 + alone); });
    tools_.Later(down + settled, [this] {
      for (const NodeId id : cluster_.ids()) {
        if (cluster_.Running(id) && !world_.Paused(id)) cluster_.Find(id)->TriggerSnapshot();
      }
    });
    tools_.Later(down + settled * 2, [this, node] {
      receiver_ = node;
      chunks_left_ = tools_.Draw("pieces", 1, 4);
      cluster_.Start(node);
    });
  }

  void OnSnapshotChunk(const io::Packet& packet, std::string& /*bytes*/) override {
    if (receiver_ != packet.to) return;
    --chunks_left_;
    if (chunks_left_ > 0) return;
    receiver_.reset();
    tools_.Later(Duration(), [this, from = packet.from, to = packet.to] { LoseSender(from, to); });
  }

 private:
  // Crashes the sender, and so many other nodes that nothing can be committed until the receiver has a snapshot. The
  // next leader then sends the same state, but may split it into different chunks.
  void LoseSender(NodeId from, NodeId to) {
    tools_.Hit();
    std::vector<NodeId> others = cluster_.ids();
    std::erase_if(others, [&](NodeId id) { return id == from || id == to; });
    const std::size_t more = (cluster_.ids().size() - 1) / 2 - 1;
    others.resize(std::min(more, others.size()));
    others.push_back(from);
    for (const NodeId id : others) tools_.Crash(id, tools_.FailoverTime() * 2);
  }

  Instant busy_until_;              // when the current strike ends
  std::optional<NodeId> receiver_;  // the node whose snapshot sender will crash
  std::uint64_t chunks_left_ = 0;   // chunks that the receiver gets before its sender crashes
};

}  // namespace

extern const FaultKind k_change_sender = {
    .name = "change_sender",
    .group = FaultGroup::kRecurring,
    .line =
        "a node is filled by a snapshot while nobody writes, loses its sender on the way, and is filled by another one",
    .options = {EveryMs("change_sender_every_ms", 250'000, 300, 2500)},
    .themes = {Theme::kSnapshots},
    .sees_chunks = true,
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {  // A node that was down then needs a snapshot.
          o.keep_logs = std::min<std::uint64_t>(o.keep_logs, 2);
          o.snapshot_chunk_bytes = std::min<std::uint64_t>(o.snapshot_chunk_bytes, 64);
          o.mixed_chunks = draw.Maybe("mixed_chunks", 850'000, 1, 1);
        },
    .make = Make<ChangeSender>,
};

}  // namespace metasrv::sim
