#include "sim/checkers/rows_check.h"

#include <gtest/gtest.h>

#include "sm/layout.h"
#include "sm/machine.h"
#include "sm/mem_store.h"

namespace metasrv::sim {
namespace {

// Provides a state with one record, which has a time to live and was written with a request id.
class RowsCheck : public testing::Test {
 protected:
  RowsCheck() {
    pb::Command command;
    command.set_time_ms(1000);
    command.set_request_id("id");
    pb::UpsertKv& put = *command.mutable_upsert_kv();
    put.set_key("key");
    put.mutable_seq()->mutable_any();
    put.mutable_value()->set_update("value");
    put.mutable_value_meta()->set_ttl_ms(5000);
    model_.Apply(command);
    const std::string bytes = command.SerializeAsString();
    sm::LogEntry entry;
    entry.id = {Term(1), NodeId(1), LogIndex(0)};
    entry.command = bytes;
    EXPECT_TRUE(sm::Machine(rows_).Apply({&entry, 1}));
  }

  // Deletes the first row that begins with `prefix`, and returns the failure that the checkers report.
  std::string FailureTextWithout(const std::string& prefix) {
    sm::WriteBatch batch;
    batch.Delete(std::string(rows_.Scan(prefix, sm::PrefixEnd(prefix))->key()));
    EXPECT_TRUE(rows_.Write(std::move(batch)));
    return FailureText();
  }
  std::string FailureText() {
    Verdict verdict;
    CheckRowsAgree(rows_, "here", verdict);
    CheckRowsHold(rows_, model_, "here", verdict);
    return verdict.failed() ? verdict.failure()->detail : "";
  }

  sm::MemStore rows_;
  Model model_;
};

TEST_F(RowsCheck, AcceptsWhatTheStateMachineWrites) { EXPECT_EQ(FailureText(), ""); }
TEST_F(RowsCheck, FindsALostRecordByTheHash) { EXPECT_EQ(FailureTextWithout("k"), "the state hash here"); }
TEST_F(RowsCheck, FindsAGapInTheQueue) { EXPECT_EQ(FailureTextWithout("q"), "the queue of request ids here"); }
TEST_F(RowsCheck, FindsALostRequestId) { EXPECT_EQ(FailureTextWithout("r"), "the request ids here"); }

TEST_F(RowsCheck, FindsCountsThatAreOffByOne) {
  sm::WriteBatch batch;
  batch.Put(std::string(sm::kRowCountsRow), std::to_string(DecodeRows(rows_).hash) + " 1 2");
  ASSERT_TRUE(rows_.Write(std::move(batch)));
  EXPECT_EQ(FailureText(), "the row counts here");
}

}  // namespace
}  // namespace metasrv::sim
