// Tests how PeerClassifier classifies the probe response of another process.
#include "node/lifecycle/probes/peer_classifier.h"

#include <gtest/gtest.h>

#include "tests/support/raft_cluster.h"

namespace metasrv::lifecycle {
namespace {

constexpr NodeId kSelf(1);
constexpr NodeId kPeer(2);
constexpr ClusterId kOwn(7);
constexpr ClusterId kOther(9);

// The kind of this node's directory. A kFollower follows the fork kOwn.
enum class OwnDirectory : std::uint8_t { kEmpty, kImport, kFollower };

struct Case {
  const char* what;
  OwnDirectory own;
  ClusterId cluster;                  // the peer's cluster
  std::optional<ClusterId> parent{};  // set if the peer's cluster is a fork
  bool claims = false;                // the peer's cluster lists this node
  bool is_configured = false;         // this node's `join` names the peer
  bool continues = false;             // the peer's log contains this node's committed entries
  const char* expected = "";
};

std::string Classified(const Case& given) {
  test::RaftCluster nodes;
  if (given.own == OwnDirectory::kImport) {
    nodes.CreateImported({kSelf, kPeer});
  } else {
    nodes.CreateEmpty(kSelf);
  }
  const io::DirectoryRecord record{.follows = given.own == OwnDirectory::kFollower ? kOwn : ClusterId()};
  ProbeResponse answer{{.node = kPeer, .instance_id = 1, .cluster = given.cluster, .status = MemberStatus::kMember}};
  answer.claims = given.claims;
  if (given.parent) answer.profile.fork = Fork{*given.parent, {}};
  if (given.continues) answer.holds_end = LogIndex(1);
  const Endpoint address{"peer", 1};
  const ProbeResult seen = PeerClassifier(record, nodes.raft(kSelf)).Classify(address, answer, given.is_configured);
  return std::string(seen.is_own_cluster ? "ours" : "foreign") + (seen.is_fork ? ", fork" : "") +
         (seen.endangers_import ? ", unproven" : "");
}

TEST(PeerClassifier, ClassifiesEachKindOfResponse) {
  const std::vector<Case> cases = {
      {.what = "an empty directory, any cluster", .own = OwnDirectory::kEmpty, .cluster = kOther, .expected = "ours"},
      {.what = "an empty directory, a fork",
       .own = OwnDirectory::kEmpty,
       .cluster = kOther,
       .parent = kOwn,
       .expected = "foreign, fork"},
      {.what = "an import, another import", .own = OwnDirectory::kImport, .cluster = ClusterId(), .expected = "ours"},
      {.what = "an import, a cluster that lists it",
       .own = OwnDirectory::kImport,
       .cluster = kOther,
       .claims = true,
       .expected = "ours"},
      {.what = "an import, a stranger with its entries",
       .own = OwnDirectory::kImport,
       .cluster = kOther,
       .continues = true,
       .expected = "ours, unproven"},
      {.what = "an import, its join",
       .own = OwnDirectory::kImport,
       .cluster = kOther,
       .is_configured = true,
       .expected = "ours, unproven"},
      {.what = "an import, its join with its entries",
       .own = OwnDirectory::kImport,
       .cluster = kOther,
       .is_configured = true,
       .continues = true,
       .expected = "ours"},
      {.what = "a fork's follower, that fork",
       .own = OwnDirectory::kFollower,
       .cluster = kOwn,
       .parent = kOther,
       .expected = "ours"},
      {.what = "a fork's follower, the parent",
       .own = OwnDirectory::kFollower,
       .cluster = kOther,
       .claims = true,
       .expected = "foreign"},
      {.what = "a fork's follower, an unbound node",
       .own = OwnDirectory::kFollower,
       .cluster = ClusterId(),
       .expected = "foreign"},
      {.what = "a fork's follower, the next fork",
       .own = OwnDirectory::kFollower,
       .cluster = kOther,
       .parent = kOwn,
       .expected = "foreign, fork"},
  };
  for (const Case& given : cases) EXPECT_EQ(Classified(given), given.expected) << given.what;
}

}  // namespace
}  // namespace metasrv::lifecycle
