#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <string>

#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::size_t kRemembered = 80;  // messages of each node; enough for a small snapshot and what came after it

class Echo final : public Fault {
 public:
  using Fault::Fault;
  void OnMessage(const io::Packet& packet) override {
    std::deque<Heard>& heard = heard_[packet.to];
    heard.push_back({packet, std::string(packet.bytes)});
    if (heard.size() > kRemembered) heard.pop_front();
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (ChangesWhatOldNewsMean(event.kind)) tools_.Perhaps(node, [this](NodeId id) { Repeat(id); });
  }

 private:
  struct Heard {
    io::Packet packet;
    std::string bytes;
  };

  static bool ChangesWhatOldNewsMean(TraceKind kind) {
    constexpr std::array kKinds = {
        TraceKind::kStarted,       TraceKind::kTermChanged,        TraceKind::kRoleChanged,
        TraceKind::kLogTruncated,  TraceKind::kMembershipAppended, TraceKind::kSnapshotInstalled,
        TraceKind::kTransferEnded, TraceKind::kSnapshotSendEnded};
    return std::ranges::find(kKinds, kind) != kKinds.end();
  }

  // Everything that one sender said from some moment on, in its order.
  void Repeat(NodeId node) {
    const std::deque<Heard>& heard = heard_[node];
    if (heard.empty()) return;
    const std::uint64_t first = tools_.Draw("all", 0, 1) == 1 ? 0 : tools_.Draw("first", 0, heard.size() - 1);
    const NodeId from = heard[first].packet.from;
    for (std::size_t i = first; i < heard.size(); ++i) {
      io::Packet packet = heard[i].packet;
      packet.bytes = heard[i].bytes;
      if (packet.from == from) cluster_.network().Repeat(packet);
    }
  }

  std::map<NodeId, std::deque<Heard>> heard_;  // by receiver, the newest last
};

}  // namespace

extern const FaultKind k_echo = {
    .name = "echo",
    .group = FaultGroup::kOnState,
    .line =
        "what one node said lately arrives again, right after its receiver has started, or got another term, role, "
        "log, membership or state",
    .options = {AtEach("echo_ppm", 120'000, 5'000, 200'000)},
    .themes = {Theme::kSnapshots, Theme::kMemberships, Theme::kDisks},
    .needs = Carrier::kPackets,
    .sees_messages = true,
    .make = Make<Echo>,
};

}  // namespace metasrv::sim
