#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <string>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// Per receiver. This is enough for a small snapshot and the messages that follow it.
constexpr std::size_t kRememberedMessagesMax = 80;

class Echo final : public Fault {
 public:
  using Fault::Fault;
  void OnMessage(const io::Packet& packet) override {
    std::deque<ReceivedPacket>& received = received_[packet.to];
    received.push_back({packet, std::string(packet.bytes)});
    if (received.size() > kRememberedMessagesMax) received.pop_front();
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (MakesOldMessagesStale(event.kind)) tools_.MaybeTrigger(node, [this](NodeId id) { Repeat(id); });
  }

 private:
  struct ReceivedPacket {
    io::Packet packet;
    std::string bytes;
  };

  static bool MakesOldMessagesStale(TraceKind kind) {
    constexpr std::array kKinds = {
        TraceKind::kStarted,       TraceKind::kTermChanged,        TraceKind::kRoleChanged,
        TraceKind::kLogTruncated,  TraceKind::kMembershipAppended, TraceKind::kSnapshotInstalled,
        TraceKind::kTransferEnded, TraceKind::kSnapshotSendEnded};
    return std::ranges::find(kKinds, kind) != kKinds.end();
  }

  // Redelivers all messages that `node` has received from one sender since a random point, in their original order.
  void Repeat(NodeId node) {
    const std::deque<ReceivedPacket>& received = received_[node];
    if (received.empty()) return;
    const std::uint64_t first = tools_.Draw("all", 0, 1) == 1 ? 0 : tools_.Draw("first", 0, received.size() - 1);
    const NodeId from = received[first].packet.from;
    for (std::size_t i = first; i < received.size(); ++i) {
      io::Packet packet = received[i].packet;
      packet.bytes = received[i].bytes;
      if (packet.from == from) cluster_.network().Repeat(packet);
    }
  }

  std::map<NodeId, std::deque<ReceivedPacket>> received_;  // by receiver, the newest last
};

}  // namespace

extern const FaultKind k_echo = {
    .name = "echo",
    .group = FaultGroup::kTriggered,
    .line =
        "what one node said lately arrives again, right after its receiver has started, or got another term, role, "
        "log, membership or state",
    .options = {PpmPerEvent("echo_ppm", 120'000, 5'000, 200'000)},
    .themes = {Theme::kSnapshots, Theme::kMemberships, Theme::kDisks},
    .sees_messages = true,
    .make = Make<Echo>,
};

}  // namespace metasrv::sim
