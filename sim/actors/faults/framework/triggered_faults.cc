#include "sim/actors/faults/framework/triggered_faults.h"

#include <deque>
#include <string>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// What a node has just done. Exactly one of the two pointers is set.
struct NodeAction {
  const TraceEvent* event = nullptr;
  const DiskStep* step = nullptr;
  bool leads = false;
  bool has_pending_writes = false;

  [[nodiscard]] bool Is(TraceKind kind) const { return event != nullptr && event->kind == kind; }
  [[nodiscard]] bool Is(DiskStep kind) const { return step != nullptr && *step == kind; }
};

// A step of the protocol after which a node may be crashed or isolated.
struct FaultTrigger {
  std::string_view name;
  std::string_view when;
  bool (*matches)(const NodeAction& action);
  std::uint64_t low_ppm;  // the range of the probability per event, with `high_ppm`
  std::uint64_t high_ppm;
  std::uint32_t crash_on_ppm;     // the share of runs that enable the crash
  std::uint32_t isolate_on_ppm;   // the share of runs that enable the isolation
  std::array<Theme, 3> themes{};  // ignored for an action whose share is kRareActionPpm
};

constexpr std::uint32_t kRareActionPpm = 30'000;
constexpr std::array kTriggers = {
    FaultTrigger{"after_append", "right after it appended as the leader",
                 [](const NodeAction& d) { return d.Is(DiskStep::kLogIssued) && d.leads; }, 500, 40'000, 300'000,
                 300'000},
    FaultTrigger{"after_commit", "right after it committed as the leader",
                 [](const NodeAction& d) { return d.Is(TraceKind::kCommitted) && d.leads; }, 500, 30'000, 300'000,
                 kRareActionPpm},
    FaultTrigger{"after_grant", "right after it granted a vote",
                 [](const NodeAction& d) { return d.Is(TraceKind::kVoteGranted); }, 20'000, 700'000, 350'000,
                 kRareActionPpm},
    FaultTrigger{"after_load", "while it reads back what is not committed",
                 [](const NodeAction& d) { return d.Is(TraceKind::kLoadAsked) && d.event->b != 0; }, 20'000, 600'000,
                 kRareActionPpm, 300'000},
    FaultTrigger{"after_transfer",
                 "right after a leadership transfer from or to it began",
                 [](const NodeAction& d) { return d.Is(TraceKind::kTransferStarted); },
                 20'000,
                 600'000,
                 kRareActionPpm,
                 300'000,
                 {Theme::kLeaderships}},
    FaultTrigger{"after_truncate", "right after it truncated its log",
                 [](const NodeAction& d) { return d.Is(TraceKind::kLogTruncated); }, 50'000, 900'000, 300'000,
                 kRareActionPpm},
    FaultTrigger{"after_win",
                 "right after it won an election",
                 [](const NodeAction& d) { return d.event != nullptr && IsElected(*d.event); },
                 20'000,
                 700'000,
                 350'000,
                 300'000,
                 {Theme::kLeaderships}},
    FaultTrigger{"between_syncs", "between two durable steps",
                 [](const NodeAction& d) { return d.Is(DiskStep::kLogDurable) && d.has_pending_writes; }, 200, 10'000,
                 300'000, kRareActionPpm},
    FaultTrigger{"in_change",
                 "right after it appended a membership",
                 [](const NodeAction& d) { return d.Is(TraceKind::kMembershipAppended); },
                 20'000,
                 500'000,
                 250'000,
                 kRareActionPpm,
                 {Theme::kMemberships}},
    FaultTrigger{"in_install",
                 "when it begins to send a snapshot, or during or after an installation",
                 [](const NodeAction& d) {
                   return d.Is(TraceKind::kSnapshotSendStarted) || d.Is(TraceKind::kSnapshotInstalled) ||
                          d.Is(DiskStep::kInstalled);
                 },
                 50'000,
                 600'000,
                 200'000,
                 kRareActionPpm,
                 {Theme::kSnapshots, Theme::kDisks}},
};

// A FaultKind that owns the strings to which its string_views refer.
struct TriggeredKind : FaultKind {
  const FaultTrigger* trigger = nullptr;
  bool isolates = false;
  std::array<std::string, 3> texts;
};

class Triggered final : public Fault {
 public:
  Triggered(const FaultKind& kind, const FaultContext& context)
      : Fault(kind, context), row_(static_cast<const TriggeredKind&>(kind)) {}

  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (!row_.trigger->matches({.event = &event, .leads = tools_.Leads(node)})) return;
    const bool is_transfer = event.kind == TraceKind::kTransferStarted;
    if (is_transfer && cluster_.Running(NodeId(event.b))) MaybeTrigger(NodeId(event.b), false);
    MaybeTrigger(node, is_transfer);
  }
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (row_.trigger->matches({nullptr, &step, tools_.Leads(node), cluster_.storage(node).PendingLogWrites() > 0}))
      MaybeTrigger(node, false);
  }

 private:
  // Clients keep reading from an isolated leader that is transferring leadership, because its state will soon be stale.
  void MaybeTrigger(NodeId node, bool is_transferring) {
    tools_.MaybeTrigger(node, [this, is_transferring](NodeId victim) {
      if (!row_.isolates) return tools_.TakeDown(victim);
      if (is_transferring) tools_.OnlyRead(victim, tools_.FailoverTime());
      tools_.Isolate(victim);
    });
  }

  const TriggeredKind& row_;
};

void DescribeTrigger(const FaultTrigger& trigger, bool isolates, TriggeredKind& row) {
  row.trigger = &trigger;
  row.isolates = isolates;
  const std::string name = (isolates ? "isolate_" : "crash_") + std::string(trigger.name);
  row.texts = {name, name + "_ppm",
               (isolates ? "a node is cut off " : "a node goes down ") + std::string(trigger.when)};
  const std::uint32_t on_ppm = isolates ? trigger.isolate_on_ppm : trigger.crash_on_ppm;
  row.name = row.texts[0];
  row.group = FaultGroup::kTriggered;
  row.line = row.texts[2];
  row.options = {PpmPerEvent(row.texts[1], on_ppm, trigger.low_ppm, trigger.high_ppm)};
  if (on_ppm != kRareActionPpm) row.themes = trigger.themes;
  row.make = Make<Triggered>;
}

}  // namespace

std::vector<const FaultKind*> TriggeredFaults() {
  static const std::deque<TriggeredKind> kRows = [] {
    std::deque<TriggeredKind> rows;
    for (const FaultTrigger& trigger : kTriggers) {
      for (const bool isolates : {false, true}) DescribeTrigger(trigger, isolates, rows.emplace_back());
    }
    return rows;
  }();
  std::vector<const FaultKind*> kinds;
  for (const TriggeredKind& row : kRows) kinds.push_back(&row);
  return kinds;
}

}  // namespace metasrv::sim
