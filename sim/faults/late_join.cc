#include <string>
#include <vector>

#include "peer.pb.h"
#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class LateJoin final : public Fault {
 public:
  using Fault::Fault;
  // A node asks again when it gets no answer, so a request may as well be on its way twice.
  void OnRequest(const io::Packet& packet) override {
    pb::ForwardRequest request;
    if (!request.ParseFromString(std::string(packet.bytes)) || !request.has_join()) return;
    const bool is_own = NodeId(request.join().node_id()) == cluster_.NodeOf(packet.from);
    const bool is_late = packet.from_incarnation != cluster_.Incarnation(packet.from);
    if (is_own && !is_late) heard_.push_back({packet, std::string(packet.bytes)});
  }
  void Strike() override {
    if (heard_.empty()) return;
    const Heard& heard = heard_[tools_.Draw("which", 0, heard_.size() - 1)];
    io::Packet packet = heard.packet;
    tools_.Hit();
    packet.bytes = heard.bytes;
    cluster_.network().Repeat(packet);
  }

 private:
  struct Heard {
    io::Packet packet;
    std::string bytes;
  };
  std::vector<Heard> heard_;
};

}  // namespace

extern const FaultKind k_late_join = {
    .name = "late_join",
    .group = FaultGroup::kOnState,
    .line = "a request to join arrives again, perhaps after a restart, a new disk or a removal",
    .options = {EveryMs("late_join_every_ms", 150'000, 200, 1500)},
    .themes = {Theme::kDisks, Theme::kMemberships},
    .needs = Carrier::kPackets,
    .sees_messages = true,
    .make = Make<LateJoin>,
};

}  // namespace metasrv::sim
