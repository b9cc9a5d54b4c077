#include <gtest/gtest.h>

#include "io/sim/sim_names.h"

namespace metasrv::io {
namespace {

using Machines = std::vector<NodeId>;

constexpr Actor kRequester{1, 1};
constexpr Actor kRestartedRequester{1, 2};

TEST(SimNames, AStaleEntryBelongsToOneProcess) {
  SimNames names;
  names.SetStale(kRequester, "n2", NodeId(3));
  EXPECT_EQ(names.LookUp(kRequester, "n2", NodeId(2)).machines, Machines{NodeId(3)});
  EXPECT_EQ(names.LookUp(kRestartedRequester, "n2", NodeId(2)).machines, Machines{NodeId(2)});
}

TEST(SimNames, AnOutageFailsLookupsUntilTheFaultsAreCleared) {
  SimNames names;
  names.SetResolver(NodeId(1), Duration::Seconds(5), true);
  EXPECT_TRUE(names.LookUp(kRequester, "n2", NodeId(2)).is_down);
  EXPECT_EQ(names.LookUp(kRequester, "n2", NodeId(2)).delay, Duration::Seconds(5));
  names.ClearFaults();
  EXPECT_EQ(names.LookUp(kRequester, "n2", NodeId(2)).machines, Machines{NodeId(2)});
}

}  // namespace
}  // namespace metasrv::io
