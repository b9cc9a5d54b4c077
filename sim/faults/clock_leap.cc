#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class ClockLeap final : public Fault {
 public:
  using Fault::Fault;
  // A virtual machine moves to another host, where the monotonic clock is ahead. Its voter believes that it has waited
  // long enough for the leader, just when a node that the leader can not reach asks for its vote.
  void Strike() override {
    const auto leader = cluster_.Leader();
    const NodeId asks = tools_.DrawNode("asks");
    const NodeId leaps = tools_.DrawNode("leaps");
    if (!leader || leader == asks || leader == leaps || asks == leaps) return;
    tools_.Hit();
    tools_.CutLink(*leader, asks, tools_.LongCut());
    asks_ = asks;
    leaps_ = leaps;
    left_ = kLeapsMax;
  }

  // Followers say nothing to each other but ask for votes.
  void OnMessage(const io::Packet& packet) override {
    if (left_ == 0 || packet.from != asks_ || packet.to != leaps_) return;
    --left_;
    cluster_.machine(leaps_).clock().Leap(Duration::Millis(static_cast<std::int64_t>(options_.election_max_ms)));
  }

  void End() override { left_ = 0; }

 private:
  static constexpr int kLeapsMax = 4;

  NodeId asks_;
  NodeId leaps_;
  int left_ = 0;
};

}  // namespace

extern const FaultKind k_clock_leap = {
    .name = "clock_leap",
    .group = FaultGroup::kOverTime,
    .line =
        "the monotonic clock of a node leaps ahead just when another one, which does not hear the leader, asks for its "
        "vote",
    .options = {EveryMs("clock_leap_every_ms", 150'000, 300, 3000)},
    .themes = {Theme::kLeases},
    .sees_messages = true,
    .make = Make<ClockLeap>,
};

}  // namespace metasrv::sim
