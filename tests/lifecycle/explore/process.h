#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "node/lifecycle/lifecycle.h"
#include "tests/lifecycle/explore/packet.h"

namespace metasrv::test {

// A data directory. Every write is durable at once; the commit index is stored with the next one.
struct Volume {
  std::optional<lifecycle::Directory> directory;
  HardState hard_state;
  std::vector<Entry> log;
  LogIndex commit_end;
  std::uint64_t write_count = 0;
  io::Repair repair{};  // with a corrupt log the other fields are those of the empty stores
  bool has_corrupt_log = false;
  bool has_corrupt_state = false;
  bool has_noted_corruption = false;
  bool has_fetched_state = false;
};

// Raft and Lifecycle, driven as node/ drives them, with a node table for a state machine. A value.
class Process {
 public:
  // What a step may touch.
  struct Io {
    Instant now;
    Volume& volume;
    std::deque<Packet>& network;
    const std::vector<Endpoint>& archived_voters;  // empty: the archive has no data
  };

  [[nodiscard]] static Process Start(lifecycle::Setup setup, Io io);

  void Tick(Io io);
  void Receive(Packet packet, Io io);
  void Step(lifecycle::Event event, Io io);

  [[nodiscard]] const Raft& raft() const { return raft_; }
  [[nodiscard]] const lifecycle::Lifecycle& lifecycle() const { return lifecycle_; }
  [[nodiscard]] ClusterId cluster() const { return lifecycle_.cluster(raft_); }
  [[nodiscard]] const std::optional<lifecycle::Failure>& exit() const { return exit_; }

 private:
  // A join that this leader works on.
  struct Join {
    JoinCall call;
    std::deque<lifecycle::JoinStep> steps;  // the first one is under way
    RequestId request;
    std::optional<LogId> entry;  // of kRecord
  };

  Process(const lifecycle::Setup& setup, Raft raft, const lifecycle::Directory& directory, Instant now);

  [[nodiscard]] lifecycle::View Look(Instant now) const;
  void Send(const Endpoint& to, decltype(Packet::content) content, Io io) const;
  void CarryOut(lifecycle::Output out, Io io);
  void Register(lifecycle::Registration registration, Io io);
  void Feed(Input input, Io io);
  void Apply(const Entry& entry);
  void OnRaftPacket(const Endpoint& from, RaftPacket packet, Io io);

  // repair.cc
  void RunOnOutline(Io io);
  void AskForState(Io io) const;
  void SendState(NodeId to, Io io);
  void Install(StateCopy copy, Io io);

  // join.cc
  void OnJoinCall(JoinCall call, Io io);
  void Plan(NodeId node, bool table_is_current, Io io);
  void RunStep(NodeId node, Io io);
  void AdvanceJoins(const Output& out, Io io);
  void EndJoin(NodeId node, lifecycle::JoinEnded::Result result, Io io);

  lifecycle::Setup setup_;
  Raft raft_;
  lifecycle::Lifecycle lifecycle_;
  std::map<NodeId, Endpoint> table_;
  std::map<NodeId, Endpoint> addresses_;
  std::map<NodeId, Instant> heard_;
  LogIndex foreseen_end_;
  std::map<NodeId, Join> joins_;
  std::uint64_t last_request_ = 0;
  std::uint64_t join_number_ = 0;
  Instant join_deadline_ = Instant::Never();
  Instant next_tick_;
  bool abstains_ = false;
  bool reads_archive_ = false;
  std::optional<lifecycle::Failure> exit_;
};

// The payload that records `address` for `node`; an empty host removes the record.
[[nodiscard]] std::string RecordCommand(NodeId node, const Endpoint& address);

}  // namespace metasrv::test
