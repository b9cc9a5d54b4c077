#include <array>
#include <format>
#include <string>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// The link is cut for this long, which exceeds the timeout of a relayed request.
constexpr Duration kAnswerLostFor = Duration::Millis(1200);

class RelayedOrder final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const std::uint64_t subject = cluster_.NodeOf(tools_.DrawNode("subject")).value();
    const std::array<std::string, 7> targets = {
        std::format("/v1/ctrl/member?id={}&order=lead", subject),
        std::format("/v1/ctrl/member?id={}&order=snapshot", subject),
        std::format("/v1/ctrl/trigger_transfer_leader?forward=true&to={}", subject),
        "/v1/ctrl/trigger_snapshot?wait=true",
        "/v1/ctrl/trigger_backup",
        std::format("/v1/features/set?forward=true&feature=dummy_feature2&enable={}", tools_.Draw("enable", 0, 1) == 1),
        "/v1/ctrl/remove_member?id=77"};
    tools_.Hit();
    cluster_.admin().Get(tools_.DrawNode("via"), targets.at(tools_.Draw("target", 0, targets.size() - 1)));
  }

  // The node that relays a request cannot tell a lost answer from a lost request.
  void OnRequest(const io::Packet& packet) override {
    pb::ForwardRequest request;
    if (!request.ParseFromString(std::string(packet.bytes)) || !(request.has_caller() || request.has_leave())) return;
    if (!tools_.Chance("loses_answer", packet.from, 300'000)) return;
    tools_.Hit("order_answer_lost");
    tools_.CutPairs([&](NodeId from, NodeId to) { return from == packet.to && to == packet.from; }, kAnswerLostFor);
  }
};

}  // namespace

extern const FaultKind k_relayed_order = {
    .name = "relayed_order",
    .group = FaultGroup::kOperators,
    .line = "somebody gives any node a request for a member or the leader, whose answer may be lost on its way back",
    .options = {EveryMs("relayed_order_every_ms", 150'000, 100, 1500)},
    .more_probes = {"order_answer_lost"},
    .themes = {Theme::kMemberships, Theme::kLeaderships},
    .sees_messages = true,
    .make = Make<RelayedOrder>,
};

}  // namespace metasrv::sim
