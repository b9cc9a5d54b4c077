#include "sim/storage/charged_state_store.h"

#include <gtest/gtest.h>

#include <vector>

#include "sm/layout.h"
#include "sm/mem_store.h"

namespace metasrv::sim {
namespace {

class ChargedStore : public ::testing::Test {
 protected:
  void Turn(Duration after, io::Closure task) {
    world_.At(world_.now() + after, actor_, io::EventKind::kTask, 0, std::move(task));
  }
  void TryGet(int times) {
    for (int i = 0; i < times; ++i) EXPECT_TRUE(store_.TryGet(sm::RecordRow("a")).has_value());
  }
  std::string Broken() {
    world_.RunFor(Duration::Seconds(1));
    return verdict_.failed() ? verdict_.failure()->property.name : "";
  }

  io::World world_{1};
  io::Actor actor_ = world_.StartLife(NodeId(1));
  Verdict verdict_;
  sm::MemStore rows_;
  ChargedStateStore store_{rows_, NodeId(1), {Duration::Millis(1), 10, 2}, world_, verdict_};
};

TEST_F(ChargedStore, DelaysTheNodesNextEventsAndKeepsTheirOrder) {
  std::vector<int> order;
  Turn(Duration(), [&] { TryGet(10); });
  for (const int millis : {10, 7, 3}) {
    Turn(Duration::Millis(millis), [&, millis] {
      EXPECT_EQ(world_.now(), Instant() + Duration::Millis(10));
      order.push_back(millis);
    });
  }
  EXPECT_EQ(Broken(), "");
  EXPECT_EQ(order, (std::vector<int>{3, 7, 10}));
}

TEST_F(ChargedStore, BoundsEachLoopTurnSeparately) {
  for (int i = 0; i < 3; ++i) Turn(Duration(), [&] { TryGet(10); });
  EXPECT_EQ(Broken(), "");
  Turn(Duration(), [&] { TryGet(11); });
  EXPECT_EQ(Broken(), kTurnBounded.name);
}

TEST_F(ChargedStore, RaisesTheBoundForEachReadOfThatTurnAlone) {
  const auto serve = [&](int reads, int rows) {
    for (int i = 0; i < reads; ++i) store_.OnReadServed();
    TryGet(rows);
  };
  Turn(Duration(), [&] { serve(100, 210); });
  EXPECT_EQ(Broken(), "");
  Turn(Duration(), [&] { serve(1, 13); });
  EXPECT_EQ(Broken(), kTurnBounded.name);
}

TEST_F(ChargedStore, AllowsBlockingReadsOfRecordsOnlyOffTheLoop) {
  const auto get = [&] { EXPECT_FALSE(store_.NewSnapshot()->Get(sm::RecordRow("a"))); };
  Turn(Duration(), [&] { world_.OffLoop(get); });
  EXPECT_EQ(Broken(), "");
  Turn(Duration(), get);
  EXPECT_EQ(Broken(), kLoopNeverBlocks.name);
}

}  // namespace
}  // namespace metasrv::sim
