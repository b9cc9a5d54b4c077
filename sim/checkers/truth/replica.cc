#include "sim/checkers/truth/replica.h"

#include <variant>

#include "consensus/core.h"

namespace metasrv::sim {
namespace {

RoleName RoleOf(const RaftCore& core) {
  if (std::holds_alternative<Leader>(core.role())) return RoleName::kLeader;
  if (!std::holds_alternative<Follower>(core.role())) return RoleName::kCandidate;
  return core.membership().current().IsVoter(core.options().id) ? RoleName::kFollower : RoleName::kLearner;
}

}  // namespace

NodeView Replica::View() const {
  return {.id = id,
          .machine = machine,
          .incarnation = incarnation,
          .role = RoleOf(core()),
          .hard_state = core().hard_state(),
          .commit_end = core().commit_end(),
          .applied_end = applied_end,
          .log = &core().log(),
          .membership = &core().membership().current()};
}

}  // namespace metasrv::sim
