#pragma once

#include <cstdint>

#include "consensus/log.h"
#include "consensus/membership.h"
#include "consensus/raft.h"

namespace metasrv::sim {

// What the judges look at of one running node after an event that touched it. Borrowed; not kept beyond the call.
struct NodeView {
  NodeId id;
  NodeId machine;  // differs from `id` for a copy
  std::uint32_t incarnation = 0;
  RoleName role{};
  HardState hard_state;
  LogIndex commit_end;
  LogIndex applied_end;
  const Log* log = nullptr;
  const Membership* membership = nullptr;  // effective
};

// Returns whether `leader` leads the first term of a fork, which has no election and no joint step.
[[nodiscard]] inline bool HasForked(const NodeView& leader) {
  const auto& fork = leader.membership->identity.fork;
  return fork && fork->entry.leader_id() == LeaderId{leader.hard_state.term, leader.id};
}

[[nodiscard]] inline bool BeginsFork(const Entry& entry) {
  if (entry.kind != EntryKind::kMembership) return false;
  const auto& fork = entry.membership->identity.fork;
  return fork && fork->entry == entry.id;
}

// The entry `index` of `log` is the one of `leader`, or is covered by what was purged.
[[nodiscard]] inline bool Holds(const Log& log, LogIndex index, const LeaderId& leader) {
  if (log.purged() && index < log.purged()->index) return true;
  const auto id = log.IdAt(index);
  return id && id->leader_id() == leader;
}

}  // namespace metasrv::sim
