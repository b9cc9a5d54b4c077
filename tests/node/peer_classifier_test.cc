// Tests how PeerClassifier classifies the probe response of another process.
#include "lifecycle/probes/peer_classifier.h"

#include <gtest/gtest.h>

#include "tests/support/raft_cluster.h"

namespace metasrv::lifecycle {
namespace {

constexpr NodeId kSelf(1);
constexpr NodeId kPeer(2);
constexpr ClusterId kOwn(7);
constexpr ClusterId kOther(9);

// Classifies a member of `cluster`, which is a fork if it has a `parent`, for an empty directory with `record`.
std::string Classified(const io::DirectoryRecord& record, ClusterId cluster, std::optional<ClusterId> parent = {}) {
  test::RaftCluster nodes;
  nodes.CreateEmpty(kSelf);
  ProbeResponse answer{{.node = kPeer, .instance_id = 1, .cluster = cluster, .status = MemberStatus::kMember}};
  if (parent) answer.profile.fork = Fork{*parent, {}};
  const Endpoint address{"peer", 1};
  const ProbeResult seen = PeerClassifier(record, nodes.raft(kSelf)).Classify(address, answer, true);
  return std::string(seen.is_own_cluster ? "ours" : "foreign") + (seen.is_fork ? ", fork" : "");
}

TEST(PeerClassifier, AdmitsNoClusterToAnUnboundDirectory) {
  EXPECT_EQ(Classified({}, kOther), "foreign");
  EXPECT_EQ(Classified({}, ClusterId()), "foreign");
}

TEST(PeerClassifier, AdmitsOnlyAnEqualClusterId) {
  for (const io::DirectoryRecord& record : {io::DirectoryRecord{.bound = kOwn}, io::DirectoryRecord{.follows = kOwn}}) {
    EXPECT_EQ(Classified(record, kOwn), "ours");
    EXPECT_EQ(Classified(record, kOwn, kOther), "ours");
    EXPECT_EQ(Classified(record, kOther), "foreign");
    EXPECT_EQ(Classified(record, ClusterId()), "foreign");
    EXPECT_EQ(Classified(record, kOther, kOwn), "foreign, fork");
  }
}

}  // namespace
}  // namespace metasrv::lifecycle
