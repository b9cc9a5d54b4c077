#include <gtest/gtest.h>

#include <map>
#include <ranges>
#include <string>
#include <vector>

#include "lifecycle/base/directory.h"

namespace metasrv::lifecycle {
namespace {

constexpr Incarnation kFirstId(11);
constexpr Incarnation kSecondId(13);

// Moves a learner's directory from the host "second" to "third", and returns the former id that the directory then
// records. The learner's log lists it at the host `recorded`.
Incarnation FormerIdAfterSecondMove(const char* recorded) {
  Membership membership;
  membership.configs = {{NodeId(1)}};
  membership.nodes = {NodeId(1), NodeId(2)};
  io::DirectoryRecord record{.home = {"second", 1}};
  record.former = kFirstId;
  const Stored stored{NodeId(2), kSecondId, record, false, true, membership, {{NodeId(2), {recorded, 1}}}};
  return OpenDirectory(stored, {"third", 1}, Prng(1)).directory.record.former;
}

TEST(ALearnerThatMovesAgain, ReplacesItsSecondIdIfTheClusterHasRecordedTheFirstMove) {
  EXPECT_EQ(FormerIdAfterSecondMove("second"), kSecondId);
}

TEST(ALearnerThatMovesAgain, ReplacesItsFirstIdIfNoMoveIsRecorded) {
  EXPECT_EQ(FormerIdAfterSecondMove("first"), kFirstId);
}

// Returns the cluster id with which `node` first starts on a plain import, whose voters are 1, 2, ... at `hosts`.
ClusterId IdOfImport(std::uint64_t node, const std::vector<std::string>& hosts, std::uint64_t seed) {
  std::map<NodeId, Endpoint> addresses;
  for (const std::string& host : hosts) addresses.emplace(NodeId(addresses.size() + 1), Endpoint{host, 1});
  const Membership membership = UniformMembership(std::views::keys(addresses) | std::ranges::to<NodeSet>());
  const Stored stored{NodeId(node), std::nullopt, std::nullopt, false, true, membership, addresses};
  const Opened opened = OpenDirectory(stored, addresses.at(NodeId(node)), Prng(seed));
  EXPECT_TRUE(opened.must_store);
  return opened.directory.record.bound;
}

TEST(APlainImport, DerivesOneClusterIdOnAllVotersAndAnotherAtOtherAddresses) {
  EXPECT_NE(IdOfImport(1, {"a", "b"}, 1), ClusterId());
  EXPECT_EQ(IdOfImport(1, {"a", "b"}, 1), IdOfImport(2, {"a", "b"}, 2));
  EXPECT_NE(IdOfImport(1, {"a", "b"}, 1), IdOfImport(1, {"a", "c"}, 1));
}

TEST(APlainImport, OfASingleMemberIsANewClusterEachTime) {
  EXPECT_NE(IdOfImport(1, {"a"}, 1), IdOfImport(1, {"a"}, 2));
}

TEST(ADirectory, KeepsItsClusterOverARestartOnlyIfItHasEntries) {
  const Membership membership;
  const io::DirectoryRecord record{.home = {"a", 1}, .bound = ClusterId(7)};
  for (const bool has_entries : {true, false}) {
    const Stored stored{NodeId(1), kFirstId, record, false, has_entries, membership, {}};
    EXPECT_EQ(OpenDirectory(stored, record.home, Prng(1)).directory.record.bound, ClusterId(has_entries ? 7 : 0));
  }
}

}  // namespace
}  // namespace metasrv::lifecycle
