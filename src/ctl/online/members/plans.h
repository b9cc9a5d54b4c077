#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "ctl/online/cluster/overview.h"

// The decisions of the `member` commands, as pure functions of a cluster overview. An error is a refusal with its
// remedy.
namespace metasrv::ctl {

// Returns the id of the only member that has `name` as its id, host or raft address. The `id` of the functions below
// must be such a result.
[[nodiscard]] std::expected<std::uint64_t, std::string> IdOfMember(const Overview& overview, const std::string& name);

struct RemovalPlan {
  std::optional<std::uint64_t> next_leader;  // set if the member to remove is the leader
  std::string text;                          // the plan as it is shown to the operator
};
[[nodiscard]] std::expected<RemovalPlan, std::string> PlanRemoval(const Overview& overview, std::uint64_t id);

[[nodiscard]] std::expected<std::string, std::string> PlanForcedQuorum(const Overview& overview, std::uint64_t id);

// Returns nullopt if the other voters accept writes without the member, by the rule of a delayed stop. Otherwise
// returns the reason.
[[nodiscard]] std::optional<std::string> WhyNotStop(const Overview& overview, std::uint64_t id);

[[nodiscard]] std::string WithRemedy(const pb::Finding& finding);

// Returns nullopt if the overview's own node is a member and all members are ready. Otherwise returns the reason.
[[nodiscard]] std::optional<std::string> WhyNotReady(const Overview& overview);

}  // namespace metasrv::ctl
