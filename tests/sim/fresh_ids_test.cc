#include "sim/checkers/invariants/fresh_ids.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

TEST(FreshIds, OnlyTheSameProcessMayRepeatAnId) {
  Verdict verdict;
  FreshIds ids(verdict);
  pb::PeerMessage message;
  message.mutable_read_index_request()->set_id(7);
  ids.OnSend(NodeId(1), 1, message);
  ids.OnSend(NodeId(1), 1, message);
  ids.OnSend(NodeId(2), 2, message);
  EXPECT_EQ(Broken(verdict), "");
  ids.OnSend(NodeId(1), 2, message);
  EXPECT_EQ(Broken(verdict), kIdsAreFresh.name);
}

}  // namespace
}  // namespace metasrv::sim
