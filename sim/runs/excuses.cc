#include "sim/runs/excuses.h"

#include <array>
#include <format>
#include <string_view>
#include <utility>

#include "sim/actors/liveness.h"
#include "sim/checkers/disaster/write_copies.h"
#include "sim/checkers/invariants/election_safety.h"
#include "sim/checkers/invariants/leader_completeness.h"
#include "sim/checkers/invariants/ttl_duration.h"
#include "sim/checkers/process/exit_check.h"
#include "sim/checkers/truth/lineage.h"

namespace metasrv::sim {
namespace {

struct Excuse {
  Limit limit;
  std::string_view property;
};

constexpr auto kExcuses = std::to_array<Excuse>({
    {Limit::kUnclaimedBootstrap, kConverges.name},
    {Limit::kUnclaimedBootstrap, kAdviceLeadsToService.name},
    {Limit::kUnrecordedImport, kLeaderCompleteness.name},
    {Limit::kUnrecordedImport, kElectionSafety.name},
    {Limit::kUnarchivedPeers, kSelfRestoreHasArchive.name},
    {Limit::kRestartWhileLagging, kTtlIsDuration.name},
    {Limit::kMovedAsCopy, kVoterIsNotRejected.name},
});

std::string ExcusedBy(Limit limit) {
  std::string names;
  for (const Excuse& excuse : kExcuses) {
    if (excuse.limit == limit) names += std::format("{} \"{}\"", names.empty() ? " excuses" : " and", excuse.property);
  }
  return names;
}

}  // namespace

const LimitRow* FindExcuse(const Probes& probes, const Failure& failure) {
  for (const auto& [limit, property] : kExcuses) {
    if (probes[limit] > 0 && property == failure.property.name) return &Limits()[std::to_underlying(limit)];
  }
  return nullptr;
}

std::string LimitsTable() {
  std::string table =
      "| limit | situation | why the cluster cannot survive it | ends without a wrong answer |\n|---|---|---|---|\n";
  for (const LimitRow& row : Limits()) {
    table += std::format("| `{}`{} | {} | {} | {} |\n", row.name, ExcusedBy(row.limit), row.situation, row.cause,
                         row.outcome);
  }
  return table;
}

}  // namespace metasrv::sim
