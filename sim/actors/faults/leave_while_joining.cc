#include <string>

#include "peer.pb.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class LeaveWhileJoining final : public Fault {
 public:
  using Fault::Fault;
  // A request with a fencing token shows that the process began to join before the removal.
  void OnRequest(const io::Packet& packet) override {
    pb::ForwardRequest request;
    if (!request.ParseFromString(std::string(packet.bytes)) || !request.join().has_last_removal()) return;
    const bool is_own = NodeId(request.join().node_id()) == cluster_.NodeOf(packet.from);
    if (!is_own || packet.from_incarnation != cluster_.Incarnation(packet.from)) return;
    tools_.MaybeTrigger(packet.from, [this](NodeId joiner) { Remove(joiner); });
  }

 private:
  void Remove(NodeId joiner) {
    const auto leader = truth_.Leader();
    if (!leader || *leader == joiner || !tolerance_.Tolerates(Hazard::kRemoval, {joiner})) return;
    operator_.Leave(joiner, *leader);
    if (tools_.Draw("for_good", 0, 1) == 0) return;
    tools_.Later(tools_.DrawDuration("outside", options_.down_max_ms + 200), [this, joiner] {
      if (roster_.Left(joiner)) operator_.Rejoin(joiner);
    });
  }
};

}  // namespace

extern const FaultKind k_leave_while_joining = {
    .name = "leave_while_joining",
    .group = FaultGroup::kOperators,
    .line = "the operator removes a node whose join is under way",
    .options = {PpmPerEvent("leave_while_joining_ppm", 120'000, 50'000, 500'000)},
    .themes = {Theme::kMemberships},
    .sees_messages = true,
    .make = Make<LeaveWhileJoining>,
};

}  // namespace metasrv::sim
