#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "common/prng.h"
#include "common/trace.h"
#include "io/clock.h"
#include "io/event_loop.h"
#include "io/executor.h"
#include "io/log_store.h"
#include "io/transport.h"
#include "lifecycle/base/input.h"
#include "node/client_api.h"
#include "node/exit.h"
#include "node/fitness/state_holders.h"
#include "node/options.h"
#include "node/watch.h"
#include "sm/applied.h"

namespace metasrv::node {

// The world a node lives in: the real one or the simulated one. Everything outlives the node.
struct Environment {
  io::Clock& clock;
  io::EventLoop& loop;
  io::Transport& transport;
  io::LogStore& log_store;
  sm::Store& state_store;
  TraceSink& trace;
  io::Executor& aside;            // applies entries that would hold up the loop
  io::Executor& background;       // reads many rows: for state transfers, the scrubber and watches
  io::Executor& short_reads;      // does work for which reads wait
  std::uint64_t random_seed = 0;  // for election timeouts and names; different at every start
  // Called once when the node can not go on (disk error): nothing is acknowledged any more. The process should exit.
  std::function<void(const Exit& exit)> on_fatal;
  // What this node tells others about itself, for people (Node::AskMembers). On the loop. Empty: nothing.
  std::function<void(ReportDetail detail, std::move_only_function<void(std::string)> done)> report = {};
  // Called at the start of a node that has a membership, and when that, an address or the leader epochs may have
  // changed. May be empty.
  std::function<void(Place place)> on_place = {};
  // Called before an empty node bootstraps a cluster; `report` may be called many times. Empty: it does not ask.
  std::function<void(std::function<void(lifecycle::ArchiveRead)> report)> read_archive = {};
  // The verdict of NodeOptions::repair no longer holds, and must be removed from the directory. May be empty.
  std::function<void()> on_verdict_ended = {};
  // The background file work that ran within the last `span`, if any. May be empty.
  std::function<std::optional<CommitDelay>(Duration span)> file_work = {};
};

// What applied entries changed, in log order, after the change became readable; for watches and checks.
using ChangeHook = std::function<void(const sm::Applied&)>;

// The state was replaced by a snapshot that ends with `last`: what changed since the last reported entry is not
// reported.
using InstallHook = std::function<void(const LogId& last)>;

// One member of a cluster: Raft, the state machine and everything between them. The same code in production and in the
// simulator; it cannot tell which one it is in. Lives on one event loop: every call below must come from that loop, and
// every callback runs on it. Each accepted request is answered exactly once, also when the node stops.
class Node {
 public:
  // Reads the disk and recovers; `single` on an empty disk bootstraps after Start (export-format.md §10.7).
  // Errors: what the log store or the state made impossible, for the operator.
  [[nodiscard]] static std::expected<std::unique_ptr<Node>, io::Error> Create(const NodeOptions& options,
                                                                              const Environment& environment);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Starts timers and the transport. Called once.
  void Start();

  // Answers everything that waits with kStopped or kUnknown and does nothing more. Idempotent.
  void Stop();

  // Answers the writes that wait, as Stop does, and keeps running: the last step before the client port closes.
  void GiveUpWrites();

  // Replicates a command; followers pass it on to the leader. `time_ms` is set by the leader.
  void Write(pb::Command command, std::function<void(Outcome&&)> done);

  // As Write, but a follower does not pass it on: it answers kNoLeader.
  void WriteHere(pb::Command command, std::function<void(Outcome&&)> done);

  // Raises the seq above `used`, because this cluster has lost writes that went so far. A follower answers kNoLeader.
  void RaiseSeq(Seq used, std::function<void(Outcome&&)> done);

  // A linearizable view, from any node (thesis §6.4; a follower asks the leader for the index).
  void Read(std::move_only_function<void(ReadResult&&)> done);
  // The same without waiting for entries that are still being applied: the view may have a lag. It is for clients, and
  // a follower that cannot answer within about a second refuses it.
  void ReadEarly(std::move_only_function<void(ReadResult&&)> done);
  // The view right after the lag of `early`. If a snapshot has replaced the state, it is a later one, or a refusal with
  // Redirect::kTooLate. Requires: `early` has a lag.
  void AwaitFullView(const ReadResult& early, Redirect redirect, std::move_only_function<void(ReadResult&&)> done);

  // Watches a range of keys on this node, whatever its role (grpc-api.md §7). The watch begins at a confirmed read,
  // with the call of `done`; `watcher` then gets every change until its End is called or Unwatch. Requires: the range
  // is not empty.
  void Watch(WatchSpec spec, std::shared_ptr<Watcher> watcher, WatchDone done);
  // `watcher` is not called any more. Unknown ids are ignored.
  void Unwatch(WatchId id);
  // Passes the waiting changes of a watch to Watcher::Take, for as long as that wants more. Unknown ids are ignored.
  void FeedWatch(WatchId id);
  // Returns whether the watch has yet to take all of a bulk entry, which keeps a snapshot of the state alive.
  [[nodiscard]] bool WatchHoldsState(WatchId id) const;
  // Some watcher has yet to take a change that is readable already.
  [[nodiscard]] bool IsFeedingWatchers() const;
  // Ends all watches with kStopped and lets none begin: what a stop does first, so that streams end in good order.
  void StopWatches();

  // Runs a join, a leave, a write or a control request here, or relays it to the member that must run it. It is relayed
  // at most `request.hops()` times (administration.md §2.2, §2.4).
  void Forward(pb::ForwardRequest request, std::function<void(pb::ForwardReply)> done);

  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] bool stopped() const;
  [[nodiscard]] std::optional<NodeId> leader() const;
  // The replicated node table, from memory.
  [[nodiscard]] const std::map<NodeId, meta::Node>& nodes() const;
  // Members that still run databend-meta: this node waits until enough of them run this program.
  [[nodiscard]] NodeSet UpstreamMembers() const;

  // Frozen view of log and state together.
  [[nodiscard]] std::expected<ExportSource, StateDefect> Export(ExportedLog wanted = ExportedLog::kAll) const;

  // Returns `thread`, throttled by the budget that this node's exports, full backups, scrubber and snapshot transfers
  // share while it is busy with writes. `thread` and the Environment outlive the result.
  [[nodiscard]] std::unique_ptr<io::Executor> Pace(io::Executor& thread);

  // Applied entries from `begin` on: at most `count_max`, and no more than `bytes_max` unless one entry alone is
  // larger. None when `begin` is purged or not applied. `done` may run inside the call, and is dropped when the node
  // stops, as it does after a failed read.
  void ReadApplied(LogIndex begin, std::size_t count_max, std::size_t bytes_max, EntriesDone done);
  // Keeps the entries from `first` on, within NodeOptions::keep_for_archive_bytes. Before the first call: all entries.
  void HoldLog(LogIndex first);

  // Asks this leader to hand over to `to`, or to the voter that follows it in ascending id order (administration.md
  // §2.5).
  [[nodiscard]] TransferReply TransferLeadership(std::optional<NodeId> to);

  // A leader chooses no successor that is not ready.
  void SetReady(bool is_ready);

  // Prepares a graceful stop: a leader hands over to the best follower, and what was accepted is answered. Calls `done`
  // when that has happened, or at the latest after two election timeouts; Stop may follow. The node serves meanwhile.
  void HandOver(std::function<void()> done);

  // The newest applied state without asking anybody: possibly stale. For key counts, full backups and checks.
  [[nodiscard]] std::expected<std::shared_ptr<const sm::Snapshot>, StateDefect> LocalState() const;
  // Every call that keeps a snapshot while it waits for its client must be among these.
  [[nodiscard]] StateHolders& state_holders();
  // Grows whenever the state is found corrupt. A reader of a state that is older than that must not go on.
  [[nodiscard]] std::uint64_t quarantine_count() const;

  // Asks every member how it is, this one included. `done` gets them in the order of their ids, after a second at most.
  // It is dropped when the node stops.
  void AskMembers(ReportDetail detail, std::function<void(std::vector<MemberAnswer>)> done) const;
  // The same for the node at `address`, of any cluster. `done` gets no report if it does not answer.
  void AskAt(const Endpoint& address, std::function<void(MemberAnswer)> done) const;
  // The members that have asked this node.
  [[nodiscard]] NodeSet AskedWithin(Duration span) const;

  // Flushes the state and purges the log behind it, as is done by itself every snapshot_logs_since_last entries.
  void TriggerSnapshot();

  // The last resort of a voter that has lost its quorum for good: makes it the only one, with everything in its log
  // (docs/recover/force-quorum.md). `done` gets the reason why not, or nothing.
  void ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done);

  // The operator states that the old processes are gone for good, which ends a wait that the status names
  // (docs/operate/move-node.md). `done` gets the reason why not, or nothing.
  void ConfirmMove(const std::function<void(std::expected<void, std::string>)>& done);

  void SetChangeHook(ChangeHook hook);
  void SetInstallHook(InstallHook hook);

  // Join (if asked for and not yet a voter) and registration of this node's addresses, with the retries of
  // config-and-cli.md §5.3 and §6.2. `progress` gets the lines for the operator's terminal; `done` why the node must
  // exit, or nothing.
  void JoinAndRegister(std::function<void(const std::string& line)> progress,
                       std::function<void(std::expected<void, Exit>)> done);
  // JoinAndRegister has been called and has not ended; it has succeeded.
  [[nodiscard]] bool is_joining() const;
  [[nodiscard]] bool has_joined() const;
  // It is empty, and has not decided yet between bootstrapping and joining.
  [[nodiscard]] bool MayBootstrap() const;
  // Calls `done` when the node has bootstrapped its cluster and registered, or knows that it will not bootstrap one.
  // Until then a client's write could precede the bootstrap's entries. Not called if the start fails first.
  void AfterBootstrap(std::function<void()> done);

  // Consensus internals, for the simulator's invariants.
  [[nodiscard]] const Raft& raft() const;
  [[nodiscard]] NodeId id() const;
  // The cluster that the data directory is bound to; 0: none yet.
  [[nodiscard]] ClusterId cluster() const;
  [[nodiscard]] const Endpoint& raft_address() const;
  // Returns the newest membership. It names this node's cluster, also if the log is an import's and names none.
  [[nodiscard]] Membership membership() const;

 private:
  class Impl;
  explicit Node(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::node
