#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Freeze final : public Fault {
 public:
  using Fault::Fault;
  // While a machine sleeps, one of its two monotonic clocks keeps running. While it is frozen, both stop, and only the
  // wall clock is right afterwards.
  void Strike() override {
    const bool hits_leader = tools_.Draw("leader", 0, 1) == 0;
    const NodeId node = hits_leader ? truth_.Leader().value_or(tools_.DrawNode()) : tools_.DrawNode();
    if (!cluster_.Running(node) || world_.Paused(node)) return;
    const bool asleep = tools_.Draw("how", 0, 2) == 0;
    tools_.Hit(asleep ? "sleep" : "freeze");
    world_.Pause(node);
    const Instant since = cluster_.machine(node).clock().Now();
    const Duration span = tools_.DrawFaultDuration();
    if (tools_.Draw("alone", 0, 2) == 0) tools_.Isolate(node, span + tools_.FailoverTime());
    tools_.Later(span, [this, node, asleep, since, incarnation = cluster_.Incarnation(node)] {
      if (!cluster_.Running(node) || cluster_.Incarnation(node) != incarnation || !world_.Paused(node)) return;
      io::SimClock& clock = cluster_.machine(node).clock();
      if (asleep) {
        clock.NoteSleep(clock.Now() - since);
      } else {
        clock.NoteFreeze(clock.Now() - since);
      }
      world_.Resume(node);
    });
  }
};

}  // namespace

extern const FaultKind k_freeze = {
    .name = "freeze",
    .group = FaultGroup::kRecurring,
    .line =
        "a machine sleeps or is frozen for a while together with its clocks; nobody tells it what happened meanwhile",
    .options = {EveryMs("freeze_every_ms", 250'000, 500, 4000)},
    .more_probes = {"sleep"},
    .themes = {Theme::kLeases},
    .make = Make<Freeze>,
};

}  // namespace metasrv::sim
