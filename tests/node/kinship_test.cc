// How a directory classifies the answer of another process.
#include "node/lifecycle/kinship.h"

#include <gtest/gtest.h>

#include "tests/support/raft_cluster.h"

namespace metasrv::lifecycle {
namespace {

constexpr NodeId kSelf(1);
constexpr NodeId kPeer(2);
constexpr ClusterId kOwn(7);
constexpr ClusterId kOther(9);

enum class Own : std::uint8_t { kEmpty, kImport, kFollower };

struct Case {
  const char* what;
  Own own;
  ClusterId cluster;                  // of the peer
  std::optional<ClusterId> parent{};  // if that is a fork
  bool claims = false;
  bool is_configured = false;
  bool continues = false;  // the peer's log has this one's committed entries
  const char* expected = "";
};

std::string Classified(const Case& given) {
  test::RaftCluster nodes;
  given.own == Own::kImport ? nodes.CreateImported({kSelf, kPeer}) : nodes.CreateEmpty(kSelf);
  const io::DirectoryRecord record{.follows = given.own == Own::kFollower ? kOwn : ClusterId()};
  ProbeResponse answer{{.node = kPeer, .instance_id = 1, .cluster = given.cluster, .status = MemberStatus::kMember}};
  if (given.parent) answer.profile.fork = Fork{*given.parent, {}};
  if (given.continues) answer.holds_end = LogIndex(1);
  const Endpoint address{"peer", 1};
  const ProbeResult seen =
      PeerClassifier(record, nodes.raft(kSelf)).Classify(address, answer, given.claims, given.is_configured);
  return std::string(seen.is_own_cluster ? "ours" : "foreign") + (seen.is_fork ? ", fork" : "") +
         (seen.endangers_import ? ", unproven" : "");
}

TEST(PeerClassifier, ClassifiesEachKindOfAnswer) {
  const std::vector<Case> cases = {
      {.what = "an empty directory, any cluster", .own = Own::kEmpty, .cluster = kOther, .expected = "ours"},
      {.what = "an empty directory, a fork",
       .own = Own::kEmpty,
       .cluster = kOther,
       .parent = kOwn,
       .expected = "foreign, fork"},
      {.what = "an import, another import", .own = Own::kImport, .cluster = ClusterId(), .expected = "ours"},
      {.what = "an import, a cluster that lists it",
       .own = Own::kImport,
       .cluster = kOther,
       .claims = true,
       .expected = "ours"},
      {.what = "an import, a stranger with its entries",
       .own = Own::kImport,
       .cluster = kOther,
       .continues = true,
       .expected = "ours, unproven"},
      {.what = "an import, its join",
       .own = Own::kImport,
       .cluster = kOther,
       .is_configured = true,
       .expected = "ours, unproven"},
      {.what = "an import, its join with its entries",
       .own = Own::kImport,
       .cluster = kOther,
       .is_configured = true,
       .continues = true,
       .expected = "ours"},
      {.what = "a fork's follower, that fork",
       .own = Own::kFollower,
       .cluster = kOwn,
       .parent = kOther,
       .expected = "ours"},
      {.what = "a fork's follower, the parent",
       .own = Own::kFollower,
       .cluster = kOther,
       .claims = true,
       .expected = "foreign"},
      {.what = "a fork's follower, an unbound node",
       .own = Own::kFollower,
       .cluster = ClusterId(),
       .expected = "foreign"},
      {.what = "a fork's follower, the next fork",
       .own = Own::kFollower,
       .cluster = kOther,
       .parent = kOwn,
       .expected = "foreign, fork"},
  };
  for (const Case& given : cases) EXPECT_EQ(Classified(given), given.expected) << given.what;
}

}  // namespace
}  // namespace metasrv::lifecycle
