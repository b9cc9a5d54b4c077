#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <vector>

#include "report/decisions.h"

namespace metasrv::report {
namespace {

// Builds a membership and its health reports from one letter for each voter:
//   r running           d down             f refilling its directory   w waiting to stop      s stopping
//   F disk full         H disk hanging     L low on space              B behind (reads time out)
//   U no recent read    X files lost
struct Voters {
  explicit Voters(std::string_view states) {
    NodeSet ids;
    for (const char state : states) {
      ids.emplace_back(reports.size());
      reports.emplace_back().set_id(ids.back().value());
      if (state == 'd') continue;
      pb::MemberReport& report = *reports.back().mutable_report();
      if (state == 'f') report.set_membership(pb::MEMBERSHIP_WAITING);
      if (state == 'w' || state == 's') report.set_stop(state == 'w' ? pb::STOP_WAITING : pb::STOP_STOPPING);
      if (state == 'F' || state == 'L') report.set_space(state == 'F' ? pb::SPACE_CRITICAL : pb::SPACE_LOW);
      if (state == 'B' || state == 'U') report.set_read(state == 'B' ? pb::READ_TIMED_OUT : pb::READ_UNKNOWN);
      report.set_write_hangs(state == 'H');
      if (state == 'X') report.set_file_error("deleted");
    }
    membership = UniformMembership(ids);
  }

  // Returns the decision on whether the last voter may stop.
  [[nodiscard]] StopVerdict Verdict() const { return DecideStop(NodeId(reports.size() - 1), membership, reports); }

  std::vector<pb::Member> reports;
  Membership membership;
};

TEST(StopGuard, ANodeStopsIfTheOthersHaveAQuorum) {
  for (const char* states : {"s", "rrs", "rws", "rrrds", "rLs"})
    EXPECT_EQ(Voters(states).Verdict(), StopVerdict::kSafe) << states;
}

TEST(StopGuard, ANodeWaitsWhileAStayingVoterNeedsIt) {
  for (const char* states :
       {"rs", "drs", "frs", "rss", "rssss", "rrdds", "rFs", "rBs", "rUs", "rXs", "rHs", "dBs", "dXs", "Fws"}) {
    EXPECT_EQ(Voters(states).Verdict(), StopVerdict::kNeeded) << states;
  }
}

TEST(StopGuard, WaitingCannotHelpWithoutAQuorumOrIfAllStop) {
  for (const char* states : {"dds", "dws", "sss", "rddds", "dFs"})
    EXPECT_EQ(Voters(states).Verdict(), StopVerdict::kWaitingCannotHelp) << states;
}

TEST(StopGuard, ANodeStopsIfTheLeaderHasRemovedIt) {
  Voters voters("rs");
  voters.reports[0].mutable_report()->set_role(pb::ROLE_LEADER);
  voters.reports[0].mutable_report()->add_voters(0);
  EXPECT_EQ(voters.Verdict(), StopVerdict::kSafe);
}

TEST(StopGuard, ALeaderWaitsWhileEverySuccessorWouldRefuseWrites) {
  Voters voters("LLs");
  voters.reports[2].mutable_report()->set_role(pb::ROLE_LEADER);
  EXPECT_EQ(voters.Verdict(), StopVerdict::kNeeded);
  voters.reports[2].mutable_report()->set_space(pb::SPACE_LOW);
  EXPECT_EQ(voters.Verdict(), StopVerdict::kSafe);
}

TEST(StopGuard, TheLeaderOfAnotherClusterAtAMembersAddressDoesNotCount) {
  Voters voters("rrs");
  voters.membership.identity.cluster = ClusterId(5);
  pb::MemberReport& other = *voters.reports[0].mutable_report();
  other.set_role(pb::ROLE_LEADER);
  other.add_voters(0);
  other.set_cluster(7);
  EXPECT_EQ(voters.Verdict(), StopVerdict::kNeeded);
}

// Node 0 keeps running. Each node that wants to stop announces that, collects the reports one by one, and decides.
RC_GTEST_PROP(StopGuard, NoInterleavingOfStopsLosesTheQuorum, ()) {
  Voters voters(*rc::gen::element<std::string>("rww", "rwwww", "rrwww"));
  const std::size_t size = voters.reports.size();
  std::map<std::size_t, std::vector<pb::Member>> collected;
  for (int step = 0; step < 200; ++step) {
    const std::size_t node = *rc::gen::resize(100, rc::gen::inRange<std::size_t>(1, size));
    pb::Member& own = voters.reports[node];
    if (own.report().stop() == pb::STOP_NONE) continue;
    own.mutable_report()->set_stop(pb::STOP_STOPPING);
    std::vector<pb::Member>& reports = collected[node];
    reports.push_back(voters.reports[reports.size()]);
    if (reports.size() < size) continue;
    const StopVerdict verdict = DecideStop(NodeId(node), voters.membership, std::exchange(reports, {}));
    own.mutable_report()->set_stop(pb::STOP_WAITING);
    if (verdict != StopVerdict::kNeeded) own.clear_report();
  }
  RC_ASSERT(2 * std::ranges::count_if(voters.reports, &pb::Member::has_report) > std::ssize(voters.reports));
}

TEST(SizeEnforcer, RemovesSurplusMembersThatStopAndThoseThatAreDownFirst) {
  const auto next = [](std::string_view states, const std::set<std::uint64_t>& unreachable) {
    const Voters voters(states);
    return NextToRemove(3, voters.membership, voters.reports, unreachable);
  };
  EXPECT_EQ(next("rrrwr", {}), NodeId(3));
  EXPECT_EQ(next("rrrdw", {3}), NodeId(3));
  EXPECT_EQ(next("rrrwd", {4}), NodeId(4));
  EXPECT_EQ(next("rrrrr", {}), std::nullopt) << "the size may be stale";
  EXPECT_EQ(next("rrrrd", {}), std::nullopt) << "one missed poll";
  EXPECT_EQ(next("rdwrr", {1}), std::nullopt) << "members within the size";
}

TEST(SizeEnforcer, LeavesNoQuorumThatNeedsAStoppingMember) {
  const auto next = [](std::string_view states) {
    const Voters voters(states);
    return NextToRemove(1, voters.membership, voters.reports, {});
  };
  EXPECT_EQ(next("rsw"), NodeId(1));
  EXPECT_EQ(next("rws"), NodeId(2));
  EXPECT_EQ(next("rss"), std::nullopt);
  EXPECT_EQ(next("rFw"), std::nullopt) << "nor one that needs a full disk";
  EXPECT_EQ(next("rw"), NodeId(1));
}

}  // namespace
}  // namespace metasrv::report
