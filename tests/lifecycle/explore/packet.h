#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "consensus/raft.h"
#include "lifecycle/base/input.h"
#include "lifecycle/base/join_plan.h"

namespace metasrv::test {

// A Raft message with the identity of its sender.
struct RaftPacket {
  NodeId from;
  NodeId to;
  Incarnation directory;
  ClusterId cluster;
  bool is_forked = false;
  Message message;
};

// A join request. The reply goes to the request's address and repeats `number`.
struct JoinCall {
  lifecycle::JoinRequest request;
  std::uint64_t number = 0;
  bool was_forwarded = false;
};

struct JoinReply {
  std::uint64_t number = 0;
  lifecycle::JoinEnded ended;
};

// A leader's whole snapshot in one packet. `log` holds the entries that produced the state.
struct StateCopy {
  ClusterId cluster;
  SnapshotReceived received;
  std::vector<Entry> log;
};

// A message in flight between two addresses. A process also sends packets to itself, which carry the completions of its
// own work as events.
struct Packet {
  Endpoint from;
  Endpoint to;
  std::variant<RaftPacket, lifecycle::ProbeRequest, JoinCall, JoinReply, SnapshotWanted, StateCopy, lifecycle::Event>
      content;
};

}  // namespace metasrv::test
