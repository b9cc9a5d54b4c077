#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "lifecycle/lifecycle.h"
#include "tests/lifecycle/explore/packet.h"

namespace metasrv::test {

// The model of a data directory. Every write is durable at once. The commit index is stored only with the next log
// write.
struct Volume {
  std::optional<lifecycle::Directory> directory;
  HardState hard_state;
  std::vector<Entry> log;
  LogIndex commit_end;
  Term imported_term;  // as in lifecycle::View
  std::uint64_t write_count = 0;
  io::Repair repair{};  // if the log is corrupt, the fields above describe the empty replacement stores
  bool has_corrupt_log = false;
  bool has_corrupt_state = false;
  bool has_noted_corruption = false;  // the last process reported corruption, although the state still opens
  bool has_fetched_state = false;     // a snapshot from the leader waits to replace the corrupt state
};

// The model of one node process. It drives the production Raft and Lifecycle as node/ does, and its state machine is
// only the node table. It is copyable, so that the search can branch.
class Process {
 public:
  // The parts of the world that a step of the process may read or change.
  struct Io {
    Instant now;
    Volume& volume;
    std::deque<Packet>& network;
    const std::vector<Endpoint>& archived_voters;  // the voters in the archive; empty if the archive has no data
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
  // A join request that this process is executing as the leader.
  struct Join {
    JoinCall call;
    std::deque<lifecycle::JoinStep> steps;  // the remaining steps; the first one is in progress
    RequestId request;                      // identifies the Raft request of the current step
    std::optional<LogId> entry;             // the entry that a kRecord step has proposed
  };

  Process(const lifecycle::Setup& setup, Raft raft, const lifecycle::Directory& directory, Instant now);

  [[nodiscard]] lifecycle::View BuildView(Instant now) const;
  void Send(const Endpoint& to, decltype(Packet::content) content, Io io) const;
  void Execute(lifecycle::Output out, Io io);
  void Register(lifecycle::Registration registration, Io io);
  void StepRaft(Input input, Io io);
  void Apply(const Entry& entry);
  void OnRaftPacket(const Endpoint& from, RaftPacket packet, Io io);

  // Defined in repair.cc.
  void RunOnOutline(Io io);
  void AskForState(Io io) const;
  void SendState(NodeId to, Io io);
  void Install(StateCopy copy, Io io);

  // Defined in join.cc.
  void OnJoinCall(JoinCall call, Io io);
  void Plan(NodeId node, bool table_is_current, Io io);
  void RunStep(NodeId node, Io io);
  void AdvanceJoins(const Output& out, Io io);
  void EndJoin(NodeId node, lifecycle::JoinEnded::Result result, Io io);

  lifecycle::Setup setup_;
  Raft raft_;
  lifecycle::Lifecycle lifecycle_;
  std::map<NodeId, Endpoint> node_table_;  // the state machine: the applied address of each node
  std::map<NodeId, Endpoint> addresses_;   // where Raft messages for each node are sent
  std::map<NodeId, Instant> last_received_;
  Term imported_term_;
  LogIndex initial_log_end_;  // the end of the log when the process started
  std::map<NodeId, Join> joins_;
  std::uint64_t last_request_ = 0;
  std::uint64_t join_number_ = 0;
  Instant join_deadline_ = Instant::Never();
  Instant next_tick_;
  bool abstains_ = false;
  bool reads_archive_ = false;
  std::optional<lifecycle::Failure> exit_;
};

// Returns the command that records `address` for `node`. An empty host removes the record.
[[nodiscard]] std::string RecordCommand(NodeId node, const Endpoint& address);

}  // namespace metasrv::test
