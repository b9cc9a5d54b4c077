// Checks a node's own changes and rows after each entry that touches an owner, a target or a link. It needs no model,
// so it holds after a disaster too.
#include <algorithm>
#include <map>

#include "sim/checkers/invariants/cascade_rules.h"
#include "sim/checkers/process/process_checkers.h"
#include "sim/checkers/rows_check.h"
#include "sim/model/cascades.h"

namespace metasrv::sim {
namespace {

bool TouchesCascade(const ModelChange& change) {
  return change.key.starts_with(kLinks) || OwnIdOf(change.before) || OwnIdOf(change.after) ||
         OwnerIdOf(change.before) || OwnerIdOf(change.after);
}

class CascadeChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnApplied(NodeId machine, const sm::Applied& applied) override {
    if (options_.weight_cascade == 0) return;
    const std::vector<ModelChange> changes = ModelChangesOf(applied);
    if (std::ranges::none_of(changes, TouchesCascade)) return;
    const std::string where = "on " + Name(machine) + " after " + ToString(applied.id);
    CheckCascadeChanges(changes, where, verdict_);
    CheckCascades(DecodeRows(cluster_.storage(machine).IssuedState()).state, where, verdict_);
    CountSituations(changes, applied.bulk_changes != nullptr);
  }

 private:
  void CountSituations(const std::vector<ModelChange>& changes, bool is_bulk) {
    std::map<std::uint64_t, std::optional<std::uint64_t>> ended;  // For each deleted owner's id, that of its own owner.
    for (const auto& [key, before, after] : changes) {
      const auto owner = OwnerIdOf(before);
      if (after && OwnerIdOf(after) != owner) probes_.Hit(owner ? Probe::k_cascade_rebound : Probe::k_cascade_bound);
      if (after) continue;
      if (const auto id = OwnIdOf(before)) ended[*id] = owner;
      if (!owner || !ended.contains(*owner)) continue;
      probes_.Hit(is_bulk ? Probe::k_cascade_in_bulk : Probe::k_cascade_took_target);
      const auto above = ended.at(*owner);
      if (above && ended.contains(*above)) probes_.Hit(Probe::k_cascade_nested);
      if (above && above == OwnIdOf(before)) probes_.Hit(Probe::k_cascade_cycle);
    }
  }
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeCascadeChecker(const ProcessChecker::Context& context) {
  return std::make_unique<CascadeChecker>(context);
}

}  // namespace metasrv::sim
