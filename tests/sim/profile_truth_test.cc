#include "sim/checkers/invariants/profile_truth.h"

#include <gtest/gtest.h>

#include "lifecycle/base/profile.h"
#include "sm/row_codec.h"
#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

// Applies `edit` to the accurate profile of a leader. Returns the violated property, or an empty string.
std::string ViolationAfterEdit(void (*edit)(pb::ProcessIdentity&)) {
  const Log log = LogOf({2});
  pb::ProcessIdentity profile;
  profile.set_node_id(1);
  profile.set_standing(static_cast<std::uint32_t>(lifecycle::MemberStatus::kMember));
  profile.set_term(2);
  profile.set_leads(true);
  profile.set_has_leader(true);
  *profile.mutable_last() = *profile.mutable_committed() = sm::ToProto(Id(2, 0));
  edit(profile);
  Verdict verdict;
  CheckProfile(ViewOf(1, RoleName::kLeader, 2, 1, log), profile, verdict);
  return Broken(verdict);
}

TEST(ProfileTruth, FindsEachFieldThatDiffersFromTheNode) {
  using Identity = pb::ProcessIdentity;
  EXPECT_EQ(ViolationAfterEdit([](Identity& /*profile*/) {}), "");
  EXPECT_EQ(ViolationAfterEdit([](Identity& profile) { profile.set_term(1); }), kProfilesAreTrue.name);
  EXPECT_EQ(ViolationAfterEdit([](Identity& profile) { profile.clear_leads(); }), kProfilesAreTrue.name);
  EXPECT_EQ(ViolationAfterEdit([](Identity& profile) { profile.clear_last(); }), kProfilesAreTrue.name);
  EXPECT_EQ(ViolationAfterEdit([](Identity& profile) { profile.clear_committed(); }), kProfilesAreTrue.name);
}

}  // namespace
}  // namespace metasrv::sim
