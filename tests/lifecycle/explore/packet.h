#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "consensus/raft.h"
#include "node/lifecycle/input.h"
#include "node/lifecycle/join_plan.h"

namespace metasrv::test {

struct RaftPacket {
  NodeId from;
  NodeId to;
  Incarnation directory;
  ClusterId cluster;
  bool is_forked = false;
  Message message;
};

// One join request, and where its result goes.
struct JoinCall {
  lifecycle::JoinRequest request;
  std::uint64_t number = 0;
  bool was_forwarded = false;
};

struct JoinReply {
  std::uint64_t number = 0;
  lifecycle::JoinEnded ended;
};

// A leader's whole state, in one packet. `log` has the entries that it was made of.
struct StateCopy {
  ClusterId cluster;
  SnapshotReceived received;
  std::vector<Entry> log;
};

// What is on its way from one address to another. A process sends its own completions to itself, as events.
struct Packet {
  Endpoint from;
  Endpoint to;
  std::variant<RaftPacket, lifecycle::ProbeRequest, JoinCall, JoinReply, SnapshotWanted, StateCopy, lifecycle::Event>
      content;
};

}  // namespace metasrv::test
