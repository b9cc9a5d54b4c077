#include "sim/checkers/invariants/transfers.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

TEST(Transfers, ASnapshotStartsAgainOnlyAfterAnotherOneWasOffered) {
  const auto restart_by = [](std::uint64_t sender) {
    Verdict verdict;
    Transfers transfers(verdict);
    pb::SnapshotOffer offer;
    transfers.OnOffer(NodeId(1), NodeId(3), offer);
    offer.set_afresh(true);
    transfers.OnOffer(NodeId(sender), NodeId(3), offer);
    return Broken(verdict);
  };
  EXPECT_EQ(restart_by(2), "");
  EXPECT_EQ(restart_by(1), kTransfersResume.name);
}

TEST(Transfers, AnOfferInTheClusterThatAForkHasLeftCounts) {
  Verdict verdict;
  Transfers parent(verdict);
  Transfers fork(verdict);
  fork.StartAsFork(parent);
  pb::SnapshotOffer offer;
  parent.OnOffer(NodeId(1), NodeId(3), offer);
  offer.set_afresh(true);
  fork.OnOffer(NodeId(2), NodeId(3), offer);
  EXPECT_EQ(Broken(verdict), "");
  fork.OnOffer(NodeId(2), NodeId(4), offer);
  EXPECT_EQ(Broken(verdict), kTransfersResume.name);
}

}  // namespace
}  // namespace metasrv::sim
