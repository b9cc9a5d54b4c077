#include <string>

#include "consensus/core.h"
#include "peer.pb.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// The link to the follower is cut for this long, so that the follower misses the next commit and accepts the snapshot.
constexpr Duration kCutDuration = Duration::Millis(2);
// Multiplies the fault's probability during a membership change. Changes are short, and a snapshot in the middle of
// one is the most likely to reveal a bug.
constexpr std::uint64_t kInChangeFactor = 10;

class NeedlessSnapshot final : public Fault {
 public:
  using Fault::Fault;
  void OnMessage(const io::Packet& packet) override {
    if (!tools_.Leads(packet.to)) return;
    const RaftCore& core = cluster_.Find(packet.to)->raft().core();
    if (core.commit_end() == core.log().end()) return;
    const bool is_in_change = core.membership().ChangesFrom(core.commit_end().Next()) > 0;
    if (tools_.Chance("chance", packet.from, tools_.Rate() * (is_in_change ? kInChangeFactor : 1)))
      InjectSnapshotRequest(packet);
  }

 private:
  void InjectSnapshotRequest(io::Packet packet) {
    pb::PeerMessage message;
    if (!message.ParseFromString(std::string(packet.bytes)) || !message.append_response().success()) return;
    tools_.Hit();
    const std::uint64_t term = message.append_response().term();
    message.mutable_snapshot_request()->set_term(term);
    const std::string bytes = message.SerializeAsString();
    packet.bytes = bytes;
    cluster_.network().Repeat(packet);
    tools_.CutPairs([&](NodeId from, NodeId to) { return from == packet.to && to == packet.from; }, kCutDuration);
  }
};

}  // namespace

extern const FaultKind k_needless_snapshot = {
    .name = "needless_snapshot",
    .group = FaultGroup::kTriggered,
    .line =
        "a leader gets a late request for its state from a follower that keeps up, so that the snapshot ends inside "
        "that follower's log",
    .options = {PpmPerEvent("needless_snapshot_ppm", 100'000, 10'000, 100'000)},
    .themes = {Theme::kSnapshots, Theme::kMemberships},
    .sees_messages = true,
    .make = Make<NeedlessSnapshot>,
};

}  // namespace metasrv::sim
