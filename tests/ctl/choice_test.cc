#include "ctl/online/cluster/choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "ctl/online/cluster/probe_status.h"

namespace metasrv::ctl {
namespace {

using State = Probe::State;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

Probe Answered(const std::string& cluster_id, std::uint64_t term, bool has_leader) {
  return {.state = State::kAnswered,
          .id = 1,
          .cluster_id = cluster_id,
          .term = term,
          .is_member = true,
          .has_leader = has_leader};
}

Probe With(Probe probe, bool Probe::*field, bool value) {
  probe.*field = value;
  return probe;
}

std::vector<Probe> ProbesOf(const std::vector<std::string>& kinds) {
  static const std::map<std::string, Probe> kKinds = {
      {"follower", Answered("7", 5, true)},
      {"leader", With(Answered("7", 5, true), &Probe::leads, true)},
      {"deposed", With(Answered("7", 4, true), &Probe::leads, true)},
      {"cut-off", Answered("7", 9, false)},
      {"removed", With(Answered("7", 5, true), &Probe::is_member, false)},
      {"upstream-candidate", With(Answered("", 90, false), &Probe::runs_upstream, true)},
      {"upstream-follower", With(Answered("", 3, true), &Probe::runs_upstream, true)},
      {"stranger", Answered("8", 70, true)},
      {"starting", {.state = State::kAnswered}},
      {"down", {.state = State::kPortClosed, .error = "refused"}},
      {"frozen", {.state = State::kUnreachable, .error = "timeout"}},
      {"wrong-login", {.state = State::kRejected, .error = "Invalid password"}}};
  std::vector<Probe> probes;
  for (const std::string& kind : kinds) {
    probes.push_back(kKinds.at(kind));
    probes.back().address = {.grpc = kind};
  }
  return probes;
}

constexpr Purpose kRead;
constexpr Purpose kChange{.changes = true};

TEST(Choice, PrefersAMemberWithALeaderOfTheHighestTermAndThenTheOrderOfTheList) {
  struct Case {
    std::vector<std::string> endpoints;
    Purpose purpose;
    std::size_t chosen;
  };
  for (const auto& [endpoints, purpose, chosen] : std::vector<Case>{
           {{"follower", "leader"}, kRead, 0},
           {{"follower", "leader"}, {.needs_leader = true}, 1},
           {{"down", "frozen", "wrong-login", "follower"}, kChange, 3},
           {{"cut-off", "follower"}, kChange, 1},
           {{"deposed", "follower"}, {.needs_leader = true}, 1},
           {{"removed", "follower"}, kRead, 1},
           {{"removed", "starting", "cut-off"}, kRead, 2},
           {{"down", "starting", "removed"}, kRead, 1},
           {{"upstream-candidate", "follower"}, kChange, 1},
           {{"upstream-follower", "follower"}, kChange, 1},
           {{"cut-off", "upstream-follower"}, kRead, 1},
           {{"upstream-follower", "cut-off"}, {.needs_overview = true}, 1},
           {{"stranger", "follower", "leader"}, kChange, 1},
           {{"stranger", "cut-off", "cut-off"}, kChange, 1},
           {{"follower", "stranger"}, kRead, 0},
       }) {
    const auto choice = Choose(ProbesOf(endpoints), purpose);
    ASSERT_TRUE(choice) << ::testing::PrintToString(endpoints) << choice.error();
    EXPECT_EQ(chosen, choice->index) << ::testing::PrintToString(endpoints);
    EXPECT_EQ(std::ranges::count(endpoints, "stranger") > 0, choice->warning.contains("different clusters"));
  }
}

TEST(Choice, RefusesAChangeWhenNoClusterHasAMajorityOfTheEndpoints) {
  for (const auto& endpoints : {std::vector<std::string>{"follower", "stranger"}, {"stranger", "cut-off", "down"}})
    EXPECT_THAT(Choose(ProbesOf(endpoints), kChange).error(), HasSubstr("stranger to (id 8)"));
}

TEST(Choice, NamesEachEndpointsErrorAndACommonRejectionOnlyOnce) {
  EXPECT_EQ("refused", Choose(ProbesOf({"down"}), kRead).error());
  EXPECT_EQ("Invalid password", Choose(ProbesOf({"wrong-login", "wrong-login"}), kRead).error());
  EXPECT_EQ("none of these nodes answers:\n  down: refused\n  frozen: timeout",
            Choose(ProbesOf({"down", "frozen"}), kRead).error());
}

TEST(Choice, BesideUpstreamOnlyAListedAddressBelongsToTheSameCluster) {
  Probe node = Answered("", 1, false);
  node.runs_upstream = true;
  node.members.emplace(1, Address{"listed"});
  Probe other = Answered("7", 1, true);
  other.address = {"of-the-context"};
  EXPECT_FALSE(IsOfSameCluster(node, other));
  other.address = {"listed"};
  EXPECT_TRUE(IsOfSameCluster(node, other));
  node.runs_upstream = false;
  node.cluster_id = "8";
  EXPECT_FALSE(IsOfSameCluster(node, other));
}

TEST(Choice, AMemberIsUnknownIfAProcessAtItsAddressReportsNoStatus) {
  std::vector<Probe> probes = ProbesOf({"cut-off", "down", "frozen", "starting", "wrong-login"});
  Probe node;
  for (std::uint64_t id = 0; id < probes.size(); ++id) {
    probes[id].address = {"host-" + std::to_string(id)};
    node.members.emplace(id, probes[id].address);
  }
  EXPECT_THAT(FindUnknownMembers(node, probes),
              ElementsAre(Pair(3, HasSubstr("host-3")), Pair(4, HasSubstr("Invalid password"))));
}

TEST(ProbeOf, ANodeServesOnlyIfItIsListedAndHasLeaderContact) {
  meta::ClusterStatus status;
  status.set_id(1);
  status.set_leader("id=2 raft=b:28004 grpc=");
  status.add_voters("id=2 raft=b:28004 grpc=");
  EXPECT_FALSE(ProbeOf("a:9292", status).serves());
  status.add_non_voters("id=1 raft=a:28004 grpc=public:1");
  EXPECT_TRUE(ProbeOf("a:9292", status).serves());
  EXPECT_THAT(ProbeOf("a:9292", status).members, ElementsAre(Pair(1, Address{"public:1"}), Pair(2, Address{"b:9292"})));
  status.set_hears_leader(false);
  EXPECT_FALSE(ProbeOf("a:9292", status).serves());
}

std::string FirstLineOfFailure(net::Code code, bool has_leader, const char* finding = nullptr) {
  meta::ClusterStatus status;
  status.set_hears_leader(has_leader);
  if (finding != nullptr) {
    auto& found = *status.mutable_diagnosis()->add_findings();
    found.set_code(finding);
    found.set_text("Why.");
  }
  const std::string text = ExplainFailure({"a:1", {code, "the node's words"}}, status);
  EXPECT_THAT(text, HasSubstr("the node's words"));
  return text.substr(0, text.find('\n'));
}

TEST(FailedCall, NamesALostQuorumInItsFirstLine) {
  using enum net::Code;
  for (const net::Code code : {kUnavailable, kInternal, kUnknown, kDeadlineExceeded}) {
    EXPECT_EQ(FirstLineOfFailure(code, true, "no_quorum"), "the cluster has no quorum. Why.");
    EXPECT_EQ(FirstLineOfFailure(code, false, "no_leader"), "the cluster has no leader. Why.");
    EXPECT_THAT(FirstLineOfFailure(code, false), HasSubstr("a:1 has no leader"));
  }
}

TEST(FailedCall, OfAnotherCauseBeginsWithTheWordsOfTheNode) {
  EXPECT_THAT(FirstLineOfFailure(net::Code::kUnavailable, true, "last_quorum"), HasSubstr("the node's words"));
  EXPECT_THAT(FirstLineOfFailure(net::Code::kOutOfRange, false, "no_quorum"), HasSubstr("the node's words"));
}

}  // namespace
}  // namespace metasrv::ctl
