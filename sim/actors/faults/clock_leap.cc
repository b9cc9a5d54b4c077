#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class ClockLeap final : public Fault {
 public:
  using Fault::Fault;
  // Simulates a virtual machine that migrates to a host whose monotonic clock is ahead. The voter on it believes that
  // its leader has timed out, just when a candidate that is cut off from the leader asks for its vote.
  void Strike() override {
    const auto leader = truth_.Leader();
    const NodeId candidate = tools_.DrawNode("asks");
    const NodeId voter = tools_.DrawNode("leaps");
    if (!leader || leader == candidate || leader == voter || candidate == voter) return;
    tools_.Hit();
    tools_.CutLink(*leader, candidate, tools_.FailoverTime());
    candidate_ = candidate;
    voter_ = voter;
    leaps_left_ = kLeapsMax;
  }

  // A message between two followers is taken to be a vote request.
  void OnMessage(const io::Packet& packet) override {
    if (leaps_left_ == 0 || packet.from != candidate_ || packet.to != voter_) return;
    --leaps_left_;
    cluster_.machine(voter_).clock().Leap(Millis(options_.election_max_ms));
  }

  void End() override { leaps_left_ = 0; }

 private:
  static constexpr int kLeapsMax = 4;

  NodeId candidate_;
  NodeId voter_;
  int leaps_left_ = 0;
};

}  // namespace

extern const FaultKind k_clock_leap = {
    .name = "clock_leap",
    .group = FaultGroup::kRecurring,
    .line =
        "the monotonic clock of a node leaps ahead just when another one, which does not hear the leader, asks for its "
        "vote",
    .options = {EveryMs("clock_leap_every_ms", 150'000, 300, 3000)},
    .themes = {Theme::kLeases},
    .sees_messages = true,
    .make = Make<ClockLeap>,
};

}  // namespace metasrv::sim
