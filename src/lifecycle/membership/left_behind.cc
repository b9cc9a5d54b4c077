#include "lifecycle/membership/left_behind.h"

#include "lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {

std::optional<Wait> FindLeftBehind(const Facts& facts, const JoinClient& joins, const Rejections* rejections) {
  if (HasLeader(facts.raft) || !facts.raft.log().last() || joins.is_asking()) return std::nullopt;
  std::optional<Wait> fork = FindFork(facts);
  return fork && JoinTargets(facts, rejections).empty() ? fork : std::nullopt;
}

}  // namespace metasrv::lifecycle
