#include "sim/faults/framework/triggered_faults.h"

#include <deque>
#include <string>

#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// What a node has just done. One of the two pointers is set.
struct Deed {
  const TraceEvent* event = nullptr;
  const DiskStep* step = nullptr;
  bool leads = false;
  bool has_pending_writes = false;

  [[nodiscard]] bool Is(TraceKind kind) const { return event != nullptr && event->kind == kind; }
  [[nodiscard]] bool Is(DiskStep kind) const { return step != nullptr && *step == kind; }
};

struct Trigger {
  std::string_view name;
  std::string_view when;
  bool (*matches)(const Deed& deed);
  std::uint64_t low_ppm;  // of the probability at each occasion
  std::uint64_t high_ppm;
  std::uint32_t crash_on_ppm;  // of the runs
  std::uint32_t isolate_on_ppm;
  std::array<Theme, 3> themes{};  // not of a rare action
};

constexpr std::uint32_t kRare = 30'000;
constexpr std::array kTriggers = {
    Trigger{"after_append", "right after it appended as the leader",
            [](const Deed& d) { return d.Is(DiskStep::kLogIssued) && d.leads; }, 500, 40'000, 300'000, 300'000},
    Trigger{"after_commit", "right after it committed as the leader",
            [](const Deed& d) { return d.Is(TraceKind::kCommitted) && d.leads; }, 500, 30'000, 300'000, kRare},
    Trigger{"after_grant", "right after it granted a vote", [](const Deed& d) { return d.Is(TraceKind::kVoteGranted); },
            20'000, 700'000, 350'000, kRare},
    Trigger{"after_load", "while it reads back what is not committed",
            [](const Deed& d) { return d.Is(TraceKind::kLoadAsked) && d.event->b != 0; }, 20'000, 600'000, kRare,
            300'000},
    Trigger{"after_transfer",
            "right after a leadership transfer from or to it began",
            [](const Deed& d) { return d.Is(TraceKind::kTransferStarted); },
            20'000,
            600'000,
            kRare,
            300'000,
            {Theme::kLeaderships}},
    Trigger{"after_truncate", "right after it truncated its log",
            [](const Deed& d) { return d.Is(TraceKind::kLogTruncated); }, 50'000, 900'000, 300'000, kRare},
    Trigger{"after_win",
            "right after it won an election",
            [](const Deed& d) { return d.event != nullptr && IsElected(*d.event); },
            20'000,
            700'000,
            350'000,
            300'000,
            {Theme::kLeaderships}},
    Trigger{"between_syncs", "between two durable steps",
            [](const Deed& d) { return d.Is(DiskStep::kLogDurable) && d.has_pending_writes; }, 200, 10'000, 300'000,
            kRare},
    Trigger{"in_change",
            "right after it appended a membership",
            [](const Deed& d) { return d.Is(TraceKind::kMembershipAppended); },
            20'000,
            500'000,
            250'000,
            kRare,
            {Theme::kMemberships}},
    Trigger{"in_install",
            "when it begins to send a snapshot, or during or after an installation",
            [](const Deed& d) {
              return d.Is(TraceKind::kSnapshotSendStarted) || d.Is(TraceKind::kSnapshotInstalled) ||
                     d.Is(DiskStep::kInstalled);
            },
            50'000,
            600'000,
            200'000,
            kRare,
            {Theme::kSnapshots, Theme::kDisks}},
};

// A kind, with the texts that it refers to.
struct Row : FaultKind {
  const Trigger* trigger = nullptr;
  bool isolates = false;
  std::array<std::string, 3> texts;
};

class Triggered final : public Fault {
 public:
  Triggered(const FaultKind& kind, const FaultContext& context)
      : Fault(kind, context), row_(static_cast<const Row&>(kind)) {}

  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (!row_.trigger->matches({.event = &event, .leads = tools_.Leads(node)})) return;
    const bool is_transfer = event.kind == TraceKind::kTransferStarted;
    if (is_transfer && cluster_.Running(NodeId(event.b))) Perhaps(NodeId(event.b), false);
    Perhaps(node, is_transfer);
  }
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (row_.trigger->matches({nullptr, &step, tools_.Leads(node), cluster_.storage(node).PendingLogWrites() > 0}))
      Perhaps(node, false);
  }

 private:
  // Clients go on reading from a leader that gives way, because what it knows is soon out of date.
  void Perhaps(NodeId node, bool gives_way) {
    tools_.Perhaps(node, [this, gives_way](NodeId victim) {
      if (!row_.isolates) return tools_.TakeDown(victim);
      if (gives_way) tools_.OnlyRead(victim, tools_.LongCut());
      tools_.Isolate(victim);
    });
  }

  const Row& row_;
};

void Describe(const Trigger& trigger, bool isolates, Row& row) {
  row.trigger = &trigger;
  row.isolates = isolates;
  const std::string name = (isolates ? "isolate_" : "crash_") + std::string(trigger.name);
  row.texts = {name, name + "_ppm",
               (isolates ? "a node is cut off " : "a node goes down ") + std::string(trigger.when)};
  const std::uint32_t on_ppm = isolates ? trigger.isolate_on_ppm : trigger.crash_on_ppm;
  row.name = row.texts[0];
  row.group = FaultGroup::kOnState;
  row.line = row.texts[2];
  row.options = {AtEach(row.texts[1], on_ppm, trigger.low_ppm, trigger.high_ppm)};
  if (on_ppm != kRare) row.themes = trigger.themes;
  row.make = Make<Triggered>;
}

}  // namespace

std::vector<const FaultKind*> TriggeredFaults() {
  static const std::deque<Row> kRows = [] {
    std::deque<Row> rows;
    for (const Trigger& trigger : kTriggers) {
      for (const bool isolates : {false, true}) Describe(trigger, isolates, rows.emplace_back());
    }
    return rows;
  }();
  std::vector<const FaultKind*> kinds;
  for (const Row& row : kRows) kinds.push_back(&row);
  return kinds;
}

}  // namespace metasrv::sim
