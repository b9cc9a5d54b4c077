#include "sim/checkers/disaster/log_chains.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

class TwoLogs : public testing::Test {
 protected:
  static LogId IdAt(std::uint64_t index) { return {Term(1), NodeId(1), LogIndex(index)}; }
  // Appends one entry for each character of `payloads`.
  void Append(std::uint64_t machine, const std::string& payloads) {
    for (std::size_t i = 0; i < payloads.size(); ++i)
      chains_.OnAppended(NodeId(machine), Entry::Normal(IdAt(i), payloads.substr(i, 1)));
  }
  std::string AfterAcknowledging(std::uint64_t end) {
    chains_.ExpectPrefix(kAcknowledgedIsStored, NodeId(2), LogIndex(end), NodeId(1));
    return Broken(verdict_);
  }

  Verdict verdict_;
  LogChains chains_{verdict_};
};

TEST_F(TwoLogs, DifferFromTheFirstEntryWithAnotherContentThoughAllIdsAreEqual) {
  Append(1, "abc");
  Append(2, "axc");
  EXPECT_EQ(AfterAcknowledging(1), "");
  EXPECT_EQ(AfterAcknowledging(3), kAcknowledgedIsStored.name);
}

TEST_F(TwoLogs, ShareTheEntriesOfAnInstalledStateAndNoOthers) {
  Append(1, "abc");
  chains_.OnApplied(NodeId(1), {IdAt(1), 7});
  chains_.Reset(NodeId(2), LogChains::State(IdAt(1), 7), {});
  EXPECT_EQ(AfterAcknowledging(2), "");
  EXPECT_EQ(AfterAcknowledging(3), kAcknowledgedIsStored.name);
}

}  // namespace
}  // namespace metasrv::sim
