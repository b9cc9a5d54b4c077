#include "sim/checkers/checkers.h"

#include <utility>

namespace metasrv::sim {

Checkers::Checkers(io::World& world, const RunOptions& options, Cluster& cluster, History::TokenOf token_of,
                   Verdict& verdict, Probes& probes)
    : cluster_(cluster),
      histories_(world, std::move(token_of), verdict, probes),
      truth_(world, cluster, histories_, probes),
      lineage_(world, options, cluster, truth_, verdict, probes),
      archive_(world, options, cluster.archive().bucket(), cluster.archive().keys(), histories_, verdict, probes),
      context_{world, options, cluster, truth_, lineage_, ledger_, archive_, verdict, probes} {
  const auto add = [this](auto make) { cluster_.observers().Add(*others_.emplace_back(make(context_))); };
  // A disaster leaves the fault model, so its events belong to no history. DisasterCheck checks what still holds.
  const bool has_histories = options.disaster == 0;
  cluster.observers().Add(truth_);
  if (has_histories) cluster.observers().Add(lineage_);
  cluster.observers().Add(logs_);
  for (const auto make :
       {MakeSituationCounter, MakeExitChecker, MakeStopChecker, MakeRetentionChecker, MakePortChecker,
        MakeStatusChecker, MakeContactChecker, MakeTransportChecker, MakeCascadeChecker, MakeBindingChecker})
    add(make);
  if (!has_histories) return;
  for (const auto make : {MakeCallChecker, MakeControlChecker, MakeSetAsideChecker, MakeDiskLevelChecker}) add(make);
}

Checkers::~Checkers() { cluster_.Dismantle(); }

std::vector<Goal> Checkers::GoalsAtRest() {
  std::vector<Goal> goals;
  for (const auto& checker : others_) {
    if (auto goal = checker->GoalAtRest()) goals.push_back(*std::move(goal));
  }
  return goals;
}

}  // namespace metasrv::sim
