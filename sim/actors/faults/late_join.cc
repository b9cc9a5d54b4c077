#include <string>
#include <vector>

#include "peer.pb.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class LateJoin final : public Fault {
 public:
  using Fault::Fault;
  // Records join requests for redelivery. A node retries when it gets no answer, so a duplicate can occur in
  // production.
  void OnRequest(const io::Packet& packet) override {
    pb::ForwardRequest request;
    if (!request.ParseFromString(std::string(packet.bytes)) || !request.has_join()) return;
    const bool is_own = NodeId(request.join().node_id()) == cluster_.NodeOf(packet.from);
    const bool is_late = packet.from_incarnation != cluster_.Incarnation(packet.from);
    if (is_own && !is_late) received_.push_back({packet, std::string(packet.bytes)});
  }
  void Strike() override {
    if (received_.empty()) return;
    const ReceivedPacket& received = received_[tools_.Draw("which", 0, received_.size() - 1)];
    io::Packet packet = received.packet;
    tools_.Hit();
    packet.bytes = received.bytes;
    cluster_.network().Repeat(packet);
  }

 private:
  struct ReceivedPacket {
    io::Packet packet;
    std::string bytes;
  };
  std::vector<ReceivedPacket> received_;
};

}  // namespace

extern const FaultKind k_late_join = {
    .name = "late_join",
    .group = FaultGroup::kTriggered,
    .line = "a request to join arrives again, perhaps after a restart, a new disk or a removal",
    .options = {EveryMs("late_join_every_ms", 150'000, 200, 1500)},
    .themes = {Theme::kDisks, Theme::kMemberships},
    .sees_messages = true,
    .make = Make<LateJoin>,
};

}  // namespace metasrv::sim
