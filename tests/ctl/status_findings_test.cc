#include "ctl/status_findings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace metasrv::ctl {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

meta::ClusterStatus HealthyLeader() {
  meta::ClusterStatus status;
  status.set_is_leader(true);
  status.set_leader("id=1 raft=a:1 grpc=");
  status.set_last_log_index(20'000);
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    status.add_voters("id=" + std::to_string(id) + " raft=a:1 grpc=");
    (*status.mutable_replication())[id] = "T4-N1.19999";
  }
  return status;
}

TEST(StatusFindings, ANodeThatWaitsGivesItsOwnReasonInsteadOfAGuess) {
  meta::ClusterStatus status = HealthyLeader();
  status.clear_leader();
  status.set_waiting("run confirm-move");
  EXPECT_EQ(FindTroubles(status), std::vector<std::string>{"run confirm-move"});
}

TEST(StatusFindings, AHealthyClusterHasNone) { EXPECT_THAT(FindTroubles(HealthyLeader()), IsEmpty()); }

TEST(StatusFindings, ALeaderNamesMembersThatAreFarBehindOrWereNeverHeardOf) {
  meta::ClusterStatus status = HealthyLeader();
  (*status.mutable_replication())[2] = "T4-N1.100";
  status.mutable_replication()->erase(3);
  EXPECT_THAT(FindTroubles(status),
              ElementsAre(HasSubstr("node 2 is 19900 entries behind"), HasSubstr("node 3 is 20000 entries behind")));
}

TEST(StatusFindings, ANodeWithoutALeaderOrAClusterSaysWhatToStart) {
  meta::ClusterStatus status = HealthyLeader();
  status.set_is_leader(false);
  status.clear_leader();
  EXPECT_THAT(FindTroubles(status), ElementsAre(HasSubstr("knows no leader")));
  EXPECT_THAT(FindTroubles({}), ElementsAre(HasSubstr("belongs to no cluster yet")));
}

TEST(StatusFindings, TheOnlyVoterWithoutALeaderIsToldOfItsDiskAndNotToStartOthers) {
  meta::ClusterStatus status;
  status.set_id(7);
  status.add_voters("id=7 raft=a:1 grpc=");
  EXPECT_THAT(FindTroubles(status), ElementsAre(AllOf(HasSubstr("disk"), Not(HasSubstr("start the voters")))));
  status.set_id(8);  // a learner, whose only voter is down
  EXPECT_THAT(FindTroubles(status), ElementsAre(HasSubstr("start the voters")));
}

}  // namespace
}  // namespace metasrv::ctl
