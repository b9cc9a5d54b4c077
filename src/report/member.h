#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "admin.pb.h"
#include "consensus/abilities.h"
#include "consensus/membership.h"

// What follows from one member's report. A member that has sent none reads as one whose fields are all empty.
namespace metasrv::report {

using Members = std::vector<pb::Member>;

[[nodiscard]] inline bool Leads(const pb::Member& member) { return member.report().role() == pb::ROLE_LEADER; }

[[nodiscard]] inline bool Lists(const google::protobuf::RepeatedField<std::uint64_t>& numbers, std::uint64_t number) {
  return std::find(numbers.begin(), numbers.end(), number) != numbers.end();
}

// Returns whether the member has the data of another cluster than `cluster`. An empty directory may still join any.
[[nodiscard]] inline bool IsForeign(const pb::Member& member, ClusterId cluster) {
  return !member.report().voters().empty() && ClusterId(member.report().cluster()) != cluster;
}

[[nodiscard]] Abilities AbilitiesOf(const pb::MemberReport& report);
[[nodiscard]] Abilities AbilitiesOf(const pb::Member& member);

// Returns the voters and the cluster that the report names. The result has no learners.
[[nodiscard]] Membership MembershipOf(const pb::MemberReport& report);

}  // namespace metasrv::report
