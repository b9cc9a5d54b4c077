#include "sim/storage/log_ledger.h"

#include <gtest/gtest.h>

#include <vector>

namespace metasrv::sim {
namespace {

io::LogBatch OneEntry(std::uint64_t index, const std::string& payload = "x") {
  io::LogBatch batch;
  batch.append.push_back(Entry::Normal({Term(1), NodeId(1), LogIndex(index)}, payload));
  return batch;
}

LogImage After(const std::vector<io::LogBatch>& batches) {
  LogImage image;
  for (const io::LogBatch& batch : batches) image.Apply(batch);
  return image;
}

TEST(LogLedger, PermitsWhatWasAcknowledgedAndAnyPrefixOfTheRest) {
  LogLedger ledger;
  for (std::uint64_t index = 0; index < 3; ++index) ledger.Issue(OneEntry(index));
  ledger.Complete();
  EXPECT_FALSE(ledger.Permits({}));
  EXPECT_TRUE(ledger.Permits(After({OneEntry(0)})));
  EXPECT_TRUE(ledger.Permits(After({OneEntry(0), OneEntry(1), OneEntry(2)})));
  EXPECT_FALSE(ledger.Permits(After({OneEntry(0), OneEntry(1, "another payload")})));
}

TEST(LogLedger, PermitsNoPartOfABatch) {
  io::LogBatch batch = OneEntry(0);
  batch.hard_state = HardState{Term(2), NodeId(3), false};
  LogLedger ledger;
  ledger.Issue(batch);
  EXPECT_FALSE(ledger.Permits(After({OneEntry(0)})));
}

}  // namespace
}  // namespace metasrv::sim
