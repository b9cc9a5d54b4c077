#include <string>

#include "peer.pb.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class TransferInChange final : public Fault {
 public:
  using Fault::Fault;
  void OnRequest(const io::Packet& packet) override {
    pb::ForwardRequest request;
    if (!tools_.Leads(packet.to) || !request.ParseFromString(std::string(packet.bytes))) return;
    if (!(request.has_join() || request.has_leave()) || !tools_.Chance("chance", packet.to, tools_.Rate())) return;
    tools_.Hit();
    Transfer(packet.to);
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind != TraceKind::kMembershipAppended || !tools_.Leads(node)) return;
    tools_.MaybeTrigger(node, [this](NodeId leader) { Transfer(leader); });
  }

 private:
  void Transfer(NodeId leader) {
    if (!world_.Paused(leader)) tools_.Transfer(leader);
  }
};

}  // namespace

extern const FaultKind k_transfer_in_change = {
    .name = "transfer_in_change",
    .group = FaultGroup::kTriggered,
    .line = "somebody asks for a transfer of leadership just as a node asks to join or leave, or the members change",
    .options = {PpmPerEvent("transfer_in_change_ppm", 120'000, 100'000, 500'000)},
    .themes = {Theme::kLeaderships, Theme::kDisks},
    .sees_messages = true,
    .make = Make<TransferInChange>,
};

}  // namespace metasrv::sim
