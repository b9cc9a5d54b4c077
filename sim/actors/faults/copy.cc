#include <algorithm>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kAbsenceMaxMs = 7000;  // several grace periods
constexpr Duration kShutdown = Duration::Millis(50);

// What the originals do while their copies start.
enum class Originals : std::uint8_t { kRun, kAreCutOff, kAreDown, kClusterIsDown, kCount };

class Copy final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeSet sources = tools_.DrawMembers();
    if (!MayCopy(sources)) return;
    const auto how = static_cast<Originals>(tools_.Draw("originals", 0, static_cast<int>(Originals::kCount) - 1));
    const Duration absence = tools_.DrawDuration("absence", kAbsenceMaxMs);
    if (how == Originals::kRun || how == Originals::kAreCutOff) {
      const NodeSet copies = StartCopies(sources);
      if (how == Originals::kAreCutOff) CutOff(sources, copies, absence);
      return;
    }
    for (const NodeId id : how == Originals::kAreDown ? sources : roster_.Members()) {
      tools_.Halt(id);
      tools_.StartAfter(id, kShutdown + absence + tools_.DrawDuration("return", options_.election_max_ms));
    }
    tools_.Later(kShutdown, [this, sources] {
      if (!MayCopy(sources)) return;
      tools_.Hit("cold_copy");
      StartCopies(sources);
    });
  }

 private:
  [[nodiscard]] bool MayCopy(const NodeSet& sources) const {
    const auto is_copyable = [this](NodeId id) {
      const bool is_unused_import = truth_.DirectoryOf(id).is_imported && cluster_.nodes().size() == 1 &&
                                    !cluster_.storage(id).DurableLog().incarnation;
      return !tools_.ReachesLimit(Limit::kCopiedImport, is_unused_import) && !cluster_.storage(id).is_corrupt();
    };
    return cluster_.copy_count() + sources.size() <= kCopiesMax && std::ranges::all_of(sources, is_copyable) &&
           tolerance_.Tolerates(Hazard::kCopy, sources);
  }

  NodeSet StartCopies(const NodeSet& sources) {
    tools_.Hit();
    NodeSet copies;
    for (const NodeId id : sources) copies.push_back(cluster_.Copy(id));
    if (copies.size() > 1 && tools_.Draw("introduced", 0, 3) != 0) operator_.SetJoinGroup(copies);
    const bool is_test = tools_.Draw("is_test", 0, 3) == 0;
    const Duration lifetime = tools_.DrawDuration("life", kAbsenceMaxMs);
    for (const NodeId copy : copies) {
      tools_.StartAfter(copy, tools_.DrawDuration("start", options_.election_max_ms));
      if (is_test) tools_.Later(lifetime, [this, copy] { roster_.Retire(copy); });
    }
    return copies;
  }

  // Isolates either the originals, so that the copies reach the other members, or the copies, so that they reach only
  // each other.
  void CutOff(const NodeSet& sources, const NodeSet& copies, Duration span) {
    const NodeSet& side = tools_.Draw("side", 0, 1) == 0 ? sources : copies;
    tools_.CutPairs([&](NodeId a, NodeId b) { return Contains(side, a) != Contains(side, b); }, span);
  }
};

}  // namespace

extern const FaultKind k_copy = {
    .name = "copy",
    .group = FaultGroup::kRecurring,
    .line =
        "copies of one directory, of some or of all run at addresses of their own, while the originals run, are cut "
        "off or are down; most copies outlive the faults",
    .options = {EveryMs("copy_every_ms", 120'000, 1000, 5000)},
    .more_probes = {"cold_copy"},
    // The fault phase is extended, because replacing a directory or forking takes seconds. Crashes during a start are
    // added, because a copy becomes durable only in its first start.
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {
          o.fault_ms += draw.Between("copy.fault_ms", 0, 6000);
          if (draw.Chance("copy.crashes", 300'000)) o.faults.Set("crash_in_start_ppm", 600'000);
        },
    .make = Make<Copy>,
};

}  // namespace metasrv::sim
