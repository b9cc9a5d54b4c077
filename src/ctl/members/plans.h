#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "ctl/cluster/overview.h"

// What the `member` commands decide on an overview, without a call. Errors: the refusal, with its remedy.
namespace metasrv::ctl {

// Returns the id that `name` spells, or else that of the only member with this host or raft address.
[[nodiscard]] std::expected<std::uint64_t, std::string> IdOfMember(const Overview& overview, const std::string& name);

struct RemovalPlan {
  std::optional<std::uint64_t> next_leader;  // set if the member leads
  std::string text;
};
[[nodiscard]] std::expected<RemovalPlan, std::string> PlanRemoval(const Overview& overview, std::uint64_t id);

[[nodiscard]] std::expected<std::string, std::string> PlanForcedQuorum(const Overview& overview, std::uint64_t id);

// Why the node of `overview` is no member of a cluster whose members are all ready; none: it is.
[[nodiscard]] std::optional<std::string> WhyNotReady(const Overview& overview);

}  // namespace metasrv::ctl
