#include "node/driver/import_point.h"

#include <gtest/gtest.h>

#include <vector>

#include "node/wire.h"
#include "sm/layout.h"
#include "sm/mem_store.h"

namespace metasrv::node {
namespace {

// The log of node 1 was imported as node 2, and node 3 has then joined. The *import point* is the membership entry that
// the import appended.
class ImportedLog : public ::testing::Test {
 protected:
  static constexpr LogIndex kPoint{2};

  ImportedLog() {
    AddMembership(1);
    AddNode(1, true);
    AddMembership(2);
    AddNode(2, false);
    AddNode(3, true);
  }

  [[nodiscard]] LogId NextId() const { return {Term(1), NodeId(1), LogIndex(log_.size())}; }

  void AddMembership(std::uint64_t voter) {
    Membership membership = UniformMembership({NodeId(voter)});
    membership.identity.cluster = ClusterId(voter);
    log_.push_back(Entry::OfMembership(NextId(), membership));
  }

  void AddNode(std::uint64_t node, bool has_time) {
    pb::Command command;
    if (has_time) command.set_time_ms(1000);
    command.mutable_add_node()->set_node_id(node);
    command.mutable_add_node()->set_overriding(true);
    log_.push_back(Entry::Normal(NextId(), command.SerializeAsString()));
  }

  [[nodiscard]] ImportPoint Find(LogIndex applied_end) const {
    ImportPoint point(applied_end);
    for (const Entry& entry : log_) point.Add(entry);
    return point;
  }

  // Returns the keys of the node rows that a start deletes from a state that has the nodes 1 to 4 and ends at
  // `applied`.
  [[nodiscard]] std::vector<std::string> FormerMembersAfter(const LogId& applied) const {
    sm::MemStore state;
    sm::WriteBatch rows;
    rows.Put(std::string(sm::kLastAppliedRow), ToProto(applied).SerializeAsString());
    for (const std::uint64_t node : {1, 2, 3, 4}) rows.Put(sm::NodeRow(NodeId(node)), "");
    EXPECT_TRUE(state.Write(std::move(rows)));
    std::vector<std::string> keys;
    for (const auto& change : Find(applied.index.Next()).FormerMembers(state).changes) keys.push_back(change.key);
    return keys;
  }

  std::vector<Entry> log_;
};

TEST_F(ImportedLog, HasItsPointAtTheMembershipBeforeNodeRecordsWithoutATime) {
  EXPECT_EQ(Find({}).entry().value().index, kPoint);
  EXPECT_EQ(Find({}).imported_end(), kPoint.Next());
  log_.resize(3);
  EXPECT_FALSE(Find({}).entry());
  EXPECT_EQ(Find(LogIndex(2)).imported_end(), LogIndex());
}

TEST_F(ImportedLog, HasThePointOfItsLastImport) {
  AddMembership(7);
  AddNode(7, false);
  EXPECT_EQ(Find({}).entry().value().index, LogIndex(5));
}

TEST_F(ImportedLog, ChangesNoMemberBeforeItsPointAndKeepsTheTime) {
  const std::optional<LogId> point = Find({}).entry();
  EXPECT_EQ(AsApplied(log_[0], point).kind, EntryKind::kBlank);
  pb::Command command;
  ASSERT_TRUE(command.ParseFromString(*AsApplied(log_[1], point).payload));
  EXPECT_FALSE(command.has_add_node());
  EXPECT_EQ(command.time_ms(), 1000U);
  for (std::size_t index = kPoint.value(); index < log_.size(); ++index)
    EXPECT_EQ(AsApplied(log_[index], point), log_[index]);
}

TEST_F(ImportedLog, FindsTheFormerMembersThatAnOlderVersionHasReplayed) {
  EXPECT_EQ(FormerMembersAfter(log_.back().id), (std::vector{sm::NodeRow(NodeId(1)), sm::NodeRow(NodeId(4))}));
}

TEST_F(ImportedLog, FindsNoFormerMemberInAStateFromALaterSnapshot) {
  EXPECT_TRUE(FormerMembersAfter(NextId()).empty());
  EXPECT_TRUE(FormerMembersAfter({Term(2), NodeId(2), log_.back().id.index}).empty());
}

}  // namespace
}  // namespace metasrv::node
