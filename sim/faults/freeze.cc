#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Freeze final : public Fault {
 public:
  using Fault::Fault;
  // Asleep, one of its monotonic clocks goes on; frozen, neither does, and only the wall clock is right when it thaws.
  void Strike() override {
    const bool hits_leader = tools_.Draw("leader", 0, 1) == 0;
    const NodeId node = hits_leader ? cluster_.Leader().value_or(tools_.DrawNode()) : tools_.DrawNode();
    if (!cluster_.Running(node) || world_.Paused(node)) return;
    const bool asleep = tools_.Draw("how", 0, 2) == 0;
    tools_.Hit(asleep ? "sleep" : "freeze");
    world_.Pause(node);
    const Instant since = cluster_.machine(node).clock().Now();
    const Duration span = tools_.DrawCut();
    if (tools_.Draw("alone", 0, 2) == 0) tools_.Isolate(node, span + tools_.LongCut());
    tools_.Later(span, [this, node, asleep, since, incarnation = cluster_.Incarnation(node)] {
      if (!cluster_.Running(node) || cluster_.Incarnation(node) != incarnation || !world_.Paused(node)) return;
      io::SimClock& clock = cluster_.machine(node).clock();
      asleep ? clock.NoteSleep(clock.Now() - since) : clock.NoteFreeze(clock.Now() - since);
      world_.Resume(node);
    });
  }
};

}  // namespace

extern const FaultKind k_freeze = {
    .name = "freeze",
    .group = FaultGroup::kOverTime,
    .line =
        "a machine sleeps or is frozen for a while together with its clocks; nobody tells it what happened meanwhile",
    .options = {EveryMs("freeze_every_ms", 250'000, 500, 4000)},
    .more_probes = {"sleep"},
    .themes = {Theme::kLeases},
    .make = Make<Freeze>,
};

}  // namespace metasrv::sim
