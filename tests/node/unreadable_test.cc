// Tests commands that can be serialized but not parsed again, such as those with text that is not UTF-8. A node whose
// host name is such a text appends nothing, and an unreadable entry that is already in the log stops no node.
#include <gtest/gtest.h>

#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::Machine;
using test::NodeWorld;

std::size_t CountCommands(const ExportSource& source) {
  std::size_t count = 0;
  for (const Entry& entry : test::LogOf(source)) count += entry.kind == EntryKind::kNormal ? 1 : 0;
  return count;
}

// Returns a command whose host is not UTF-8. Only an older version would append it.
std::string UnreadableAddNode() {
  pb::Command command;
  command.mutable_add_node()->set_node_id(1);
  command.mutable_add_node()->mutable_node()->set_addr("m\xfcller");
  return command.SerializeAsString();
}

TEST(Unreadable, ANodeWhoseHostIsNotUtf8FailsToStartAndAppendsNothing) {
  NodeWorld world;
  Machine& machine = world.Add(1);
  machine.options.single = true;
  machine.options.raft_advertise.host = "m\xfcller";
  machine.options.wait_leader_timeout = Duration::Seconds(5);
  world.Start(1);
  ASSERT_TRUE(world.RunUntil([&] { return machine.started.has_value(); }));
  ASSERT_FALSE(machine.started->has_value());
  EXPECT_EQ(machine.started->error(), R"(the node's Raft host is not UTF-8: 'm\xfcller')");
  EXPECT_EQ(CountCommands(world.node(1).Export().value()), 0);
}

TEST(Unreadable, AnEntryThatAnOlderVersionLeftIsSkippedAtTheNextStart) {
  NodeWorld world;
  world.GrowTo(1);
  world.Put(1, "k", "v");
  world.Crash(1);
  std::vector<Entry>& log = world[1].log.contents.entries;
  const LogId last = log.back().id;
  log.push_back(Entry::Normal({last.term, last.leader, last.index.Next()}, UnreadableAddNode()));
  world.Start(1);
  ASSERT_TRUE(world.RunUntil([&] { return world[1].started.has_value(); }));
  EXPECT_TRUE(world[1].started->has_value());
  EXPECT_TRUE(world[1].trace.Has("log entry " + ToString(log[last.index.value() + 1].id) +
                                 " holds a command that can not be read"));
  EXPECT_EQ(world.Get(1, "k"), "v");
  EXPECT_EQ(world.node(1).status().nodes.at(NodeId(1)).addr(), "host-1");
  EXPECT_TRUE(world.Put(1, "k", "w").ok());
}

// The parser of a client's message normally rejects a transaction with invalid UTF-8. This test bypasses that parser.
TEST(Unreadable, EveryNodeSkipsTheCommandAndItsClientLearnsThatNothingWasWritten) {
  NodeWorld world;
  world.GrowTo(3);
  pb::Command command;
  command.mutable_transaction()->add_if_then()->mutable_put()->set_key("m\xfcller");
  std::optional<Outcome> result;
  world.node(1).Write(command, [&](Outcome answer) { result = std::move(answer); });
  ASSERT_TRUE(world.RunUntil([&] { return result.has_value(); }));
  EXPECT_EQ(result->reply.error(), pb::FORWARD_REFUSED);
  EXPECT_TRUE(result->reply.detail().contains("nothing was written")) << result->reply.detail();
  for (std::uint64_t id = 1; id <= 3; ++id) EXPECT_TRUE(world.Put(id, "k", "v").ok());

  Machine& late = world.Add(4);
  late.options.join = {world[1].endpoint};
  world.Start(4);
  ASSERT_TRUE(world.RunUntil([&] { return late.started.has_value(); }));
  world.loop.RunFor(Duration::Seconds(2));
  for (std::uint64_t id = 1; id <= 4; ++id) {
    EXPECT_TRUE(world[id].trace.Has("holds a command that can not be read")) << id;
    EXPECT_EQ(world.node(id).status().last_applied, world.node(1).status().last_applied) << id;
    EXPECT_EQ(world.node(id).status().state_hash, world.node(1).status().state_hash) << id;
    EXPECT_EQ(world.node(id).status().last_seq, 3) << id;
    EXPECT_TRUE(world[id].fatal.empty()) << id;
  }
}

}  // namespace
}  // namespace metasrv::node
