// Checks that a node keeps the corrupt data that it has set aside until the cluster has replaced it.
#include <algorithm>
#include <map>
#include <vector>

#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {
namespace {

constexpr Property kExchangePrecedesDiscard = {
    "corrupt data outlives its vote",
    "A node removes its corrupt data only when a committed membership has replaced it by the refilled directory.",
    "docs/decisions/0045"};

class SetAsideChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnEmptying(NodeId machine, Emptying how) override {
    auto earlier = set_aside_.extract(machine);
    if (how != Emptying::kSetAside || !histories_.InMain(machine)) return;
    set_aside_[machine] = {earlier.empty() ? truth_.DirectoryOf(machine) : earlier.mapped().directory};
  }

  void OnTrace(NodeId machine, const TraceEvent& event) override {
    if (event.kind != TraceKind::kApplied || !set_aside_.contains(machine) || !cluster_.machine(machine).running())
      return;
    SetAside& corrupt = set_aside_.at(machine);
    const std::vector<Membership> memberships = histories_.Of(machine).replicas.Memberships();
    const auto counts_refill = [&](const Membership& one) { return HoldsVote(truth_.DirectoryOf(machine), one); };
    corrupt.is_replaced |= cluster_.LearnsOnly(machine) || std::ranges::any_of(memberships, counts_refill);
    if (cluster_.storage(machine).directory().record().is_refilling()) return;
    probes_.Hit(Probe::k_corrupt_data_replaced);
    if (!corrupt.is_replaced || memberships.empty() || HoldsVote(corrupt.directory, memberships.front()))
      verdict_.Broken(kExchangePrecedesDiscard, Name(machine));
    set_aside_.erase(machine);
  }

 private:
  struct SetAside {
    Directory directory;
    bool is_replaced = false;  // A membership has counted the refilled directory.
  };

  std::map<NodeId, SetAside> set_aside_;  // by machine
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeSetAsideChecker(const ProcessChecker::Context& context) {
  return std::make_unique<SetAsideChecker>(context);
}

}  // namespace metasrv::sim
