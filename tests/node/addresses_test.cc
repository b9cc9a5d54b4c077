#include "node/peers/addresses.h"

#include <gtest/gtest.h>

#include "node/startup/wire.h"
#include "node/wire.h"
#include "sm/machine.h"
#include "sm/mem_store.h"

namespace metasrv::node {
namespace {

class ARecordedAddress : public testing::Test {
 protected:
  static Entry Registration(std::uint64_t term, std::uint64_t index, const Endpoint& address) {
    Entry entry;
    entry.id = {Term(term), NodeId(1), LogIndex(index)};
    entry.kind = EntryKind::kNormal;
    entry.payload = std::make_shared<const std::string>(AddNode(NodeId(2), address, {}, true).SerializeAsString());
    return entry;
  }

  void SetUp() override {
    const Entry first = Registration(1, 0, old_);
    sm::MemStore state;
    const sm::LogEntry applied{.id = first.id, .command = *first.payload};
    ASSERT_TRUE(sm::Machine(state).Apply({&applied, 1}).has_value());
    addresses_.Reload(state);
    log_.Append(first);
  }

  const Endpoint old_{"old", 1};
  const Endpoint new_{"new", 1};
  Addresses addresses_;
  Log log_;
};

TEST_F(ARecordedAddress, IsThatOfAnUnappliedEntryWhileTheLogHasIt) {
  log_.Append(Registration(1, 1, new_));
  addresses_.OnAppended(Registration(1, 1, new_));
  EXPECT_EQ(addresses_.Recorded(NodeId(2), log_, LogIndex(1)), new_);
  log_.TruncateFrom(LogIndex(1));
  EXPECT_EQ(addresses_.Recorded(NodeId(2), log_, LogIndex(1)), old_);
}

TEST_F(ARecordedAddress, IsLearnedFromAnEntryThatReplacesAnUnappliedOne) {
  addresses_.Foresee(Registration(1, 1, old_));
  const Entry replacement = Registration(2, 1, new_);
  sm::MemStore state;
  const sm::LogEntry applied{.id = replacement.id, .command = *replacement.payload};
  ASSERT_TRUE(sm::Machine(state).Apply({&applied, 1}).has_value());
  addresses_.OnApplied(replacement.id, NodeCommandIn(replacement), state);
  EXPECT_EQ(addresses_.Find(NodeId(2)), new_);
}

TEST_F(ARecordedAddress, IsBeingAddedWhileOnlyTheStoredLogHasIt) {
  const Entry entry = Registration(1, 1, new_);
  addresses_.Foresee(entry);
  EXPECT_EQ(addresses_.BeingAdded(), (std::map<NodeId, Endpoint>{{NodeId(2), new_}}));
  addresses_.OnApplied(entry.id, NodeCommandIn(entry), sm::MemStore());
  EXPECT_TRUE(addresses_.BeingAdded().empty());
}

}  // namespace
}  // namespace metasrv::node
