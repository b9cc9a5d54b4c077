// Tests transactions whose reply is too large to send to a client.

#include "sm/reply_budget.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "common/check.h"
#include "sm/knobs.h"
#include "sm/layout.h"
#include "sm/machine.h"
#include "sm/mem_store.h"
#include "tests/sm/notation.h"
#include "tests/sm/scanner.h"

namespace metasrv::testing {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20U;

// Adds operations that increment "n" and read the large record often enough for a reply of more than 64 MiB.
void Fill(google::protobuf::RepeatedPtrField<meta::TxnOp>& operations) {
  auto& increase = *operations.Add()->mutable_fetch_increase_u64();
  increase.set_key("n");
  increase.set_delta(1);
  for (int i = 0; i < 65; ++i) operations.Add()->mutable_get()->set_key("large");
}

pb::Command Transaction() {
  pb::Command command;
  Fill(*command.mutable_transaction()->mutable_if_then());
  return command;
}

pb::Command KvTransaction() {
  pb::Command command;
  pb::KvTxnBranch& branch = *command.mutable_kv_transaction()->add_branches();
  branch.mutable_predicate()->mutable_all();
  Fill(*branch.mutable_operations());
  return command;
}

// A state machine that holds a 1 MiB record under the key "large".
class Replica {
 public:
  Replica() : machine_(store) {
    pb::Command put;
    put.mutable_upsert_kv()->set_key("large");
    put.mutable_upsert_kv()->mutable_value()->set_update(std::string(kMiB, 'x'));
    Apply(std::move(put), true);
  }

  sm::Applied Apply(pb::Command command, bool is_awaited, std::uint64_t reply_bytes_max = sm::knobs.reply_bytes_max) {
    command.set_time_ms(kT0);
    const std::string payload = command.SerializeAsString();
    sm::LogEntry entry{{Term(1), NodeId(1), LogIndex(next_++)}, payload};
    entry.is_awaited = is_awaited;
    entry.reply_bytes_max = reply_bytes_max;
    auto applied = machine_.Apply({&entry, 1});
    CHECK(applied.has_value());
    return std::move(applied->front());
  }
  std::string Count() { return StateOf(store).records["n"].data(); }

  sm::MemStore store;

 private:
  sm::Machine machine_;
  std::uint64_t next_ = 1;
};

TEST(LargeAnswers, AreOmittedAndTheTransactionTakesEffect) {
  Replica replica;
  const sm::Applied first = replica.Apply(Transaction(), true);
  EXPECT_TRUE(sm::AreResponsesOmitted(first.reply));
  EXPECT_EQ(Print(first.changes), "n: ∅→#2=\"1\"");
  const sm::Applied second = replica.Apply(KvTransaction(), true);
  EXPECT_TRUE(sm::AreResponsesOmitted(second.reply));
  EXPECT_EQ(replica.Count(), "2");
}

TEST(LargeAnswers, OfARepeatedWriteAreTheSameAndItIsNotAppliedAgain) {
  Replica leader;
  Replica follower;
  pb::Command command = Transaction();
  command.set_request_id("a");
  const sm::Applied first = leader.Apply(command, true);
  EXPECT_EQ(follower.Apply(command, false).reply.ByteSizeLong(), 0U) << "nobody reads it";
  for (Replica* replica : {&leader, &follower}) {
    EXPECT_EQ(replica->Apply(command, true).reply.SerializeAsString(), first.reply.SerializeAsString());
    EXPECT_EQ(replica->Count(), "1");
    EXPECT_LT(replica->store.Get(sm::RequestRow("a"))->size(), 100U);
  }
}

TEST(LargeAnswers, AreWholeUnderARaisedLimitAndReplicasStillKeepTheSameReply) {
  for (pb::Command command : {Transaction(), KvTransaction()}) {
    Replica leader;
    Replica follower;
    command.set_request_id("a");
    EXPECT_GT(leader.Apply(command, true, 128 * kMiB).reply.ByteSizeLong(), 65 * kMiB);
    follower.Apply(command, false);
    EXPECT_EQ(leader.store.Get(sm::RequestRow("a")), follower.store.Get(sm::RequestRow("a")));
  }
}

TEST(LargeAnswers, IncludeNoRecordBeyondTheLimit) {
  sm::ReplyBudget budget(true, sm::knobs.reply_bytes_max);
  EXPECT_TRUE(budget.Take(28 * kMiB));
  EXPECT_TRUE(budget.Take(28 * kMiB));
  EXPECT_FALSE(budget.Take(29 * kMiB));
  EXPECT_TRUE(budget.is_exceeded());
  EXPECT_FALSE(budget.Take(1)) << "it is left out as a whole";
}

TEST(LargeAnswers, OfAPutHaveTheOldAndTheNewRecordHoweverLarge) {
  sm::ReplyBudget budget(true, sm::knobs.reply_bytes_max);
  EXPECT_TRUE(budget.Take(500 * kMiB));
  EXPECT_TRUE(budget.Take(500 * kMiB));
  EXPECT_TRUE(budget.Take(kMiB)) << "of another operation";
}

}  // namespace
}  // namespace metasrv::testing
