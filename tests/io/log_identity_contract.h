#pragma once

#include "tests/io/log_store_contract.h"

// The part of the contract of io::LogStore that is about whose log it is (docs/internals/storage.md, K14).
namespace metasrv::test {

TEST_P(LogStoreContract, K14AStoreKeepsItsIdentityAndANewOneHasNone) {
  EXPECT_EQ(world_->store().Load()->node_id, std::nullopt);
  io::LogBatch batch;
  batch.node_id = NodeId(0);
  Write(batch);
  Write(Appending(TextEntries(1, 0, 1)));
  CrashAndOpen();
  EXPECT_EQ(world_->store().Load()->node_id, NodeId(0));
}

TEST_P(LogStoreContract, TheNameOfTheDiskStaysAndANewStoreHasNone) {
  EXPECT_EQ(world_->store().Load()->incarnation, std::nullopt);
  io::LogBatch batch;
  batch.incarnation = Incarnation(1ULL << 63U);
  Write(batch);
  CrashAndOpen();
  EXPECT_EQ(world_->store().Load()->incarnation, Incarnation(1ULL << 63U));
}

TEST_P(LogStoreContract, TheDirectoryRecordStaysAndANewStoreHasNone) {
  EXPECT_EQ(world_->store().Load()->record, std::nullopt);
  io::LogBatch batch;
  batch.record = {{"meta-1", 28004}, Incarnation(1), Incarnation(2), ClusterId(3), ClusterId(4)};
  Write(batch);
  Write(Appending(TextEntries(1, 0, 1)));
  CrashAndOpen();
  EXPECT_EQ(world_->store().Load()->record, batch.record);
  batch.record->bound = std::exchange(batch.record->bootstrapped, ClusterId());
  Write(batch);
  CrashAndOpen();
  EXPECT_EQ(world_->store().Load()->record, batch.record);
}

TEST_P(LogStoreContract, AMembershipComesBackWithTheDisksThatItCountsOn) {
  Membership membership = UniformMembership({NodeId(1), NodeId(2)});
  membership.identity.cluster = ClusterId(77);
  membership.identity.Record(NodeId(2), Incarnation(1ULL << 63U));
  membership.identity.fork = {ClusterId(76), {Term(1), NodeId(1), LogIndex(0)}, {{NodeId(3), {"meta-3", 28004}}}};
  io::LogBatch batch;
  batch.append = {Entry::OfMembership({Term(1), NodeId(1), LogIndex(0)}, membership)};
  Write(batch);
  Reopen();
  const auto log = world_->store().Load();
  ASSERT_TRUE(log.has_value());
  EXPECT_EQ(log->entries.front().membership->identity, membership.identity);
}

}  // namespace metasrv::test
