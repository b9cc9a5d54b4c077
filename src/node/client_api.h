#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/commit_delay.h"
#include "common/ids.h"
#include "common/time.h"
#include "consensus/raft.h"
#include "io/log_store.h"
#include "lifecycle/base/output.h"
#include "log.pb.h"
#include "node/lag.h"
#include "peer.pb.h"
#include "sm/state_hash.h"
#include "sm/store.h"

namespace metasrv::node {

// What became of a request that only a leader can serve: a write, a join or a leave. FORWARD_UNKNOWN is its own answer
// and stays visible up to the gRPC status: the request may or may not take effect, now or later.
struct Outcome {
  pb::ForwardReply reply;              // as nodes tell it each other; `detail` is for people, on failure
  std::optional<LogId> entry;          // the write's entry, when it was proposed and applied here
  std::optional<NodeId> forwarded_to;  // the node whose answer this is, when that is another one
  bool stopped = false;                // FORWARD_NO_LEADER because this node is stopping
  std::optional<CommitDelay> delay;    // of a slow commit on this node

  [[nodiscard]] bool ok() const { return reply.error() == pb::FORWARD_OK; }
  // Nothing was started, because nobody was found that leads: trying again has no risk.
  [[nodiscard]] bool lacks_leader() const {
    return !stopped && (reply.error() == pb::FORWARD_NO_LEADER || reply.error() == pb::FORWARD_TOO_MANY_HOPS);
  }
};

enum class ReadStatus : std::uint8_t {
  kReady,
  kNoLeader,
  kBehind,  // a leader has confirmed the read, and this node does not get the entries that it must see
  kBusy,    // too many reads wait already, try again
  kStopped
};

// Whether a reader can still send its client to the leader. A stream cannot, once it has sent its headers.
enum class Redirect : std::uint8_t { kPossible, kTooLate };

class FullView;

// A linearizable view: it contains every write that was acknowledged anywhere before the read was asked for.
struct ReadResult {
  ReadStatus status{};
  std::shared_ptr<const sm::Snapshot> state;  // kReady only; outlives the node's next writes, not its store
  WallMillis now;                             // decides which expired records are hidden
  LogIndex applied_end;                       // number of entries in the view
  std::optional<NodeId> leader;               // as known to this node
  // Only of Node::ReadEarly. With a lag, the view is valid only for the keys that the lag does not write.
  std::shared_ptr<const Lag> lag;
  std::shared_ptr<FullView> full_view;  // for Node::AwaitFullView
};

using EntriesDone = std::move_only_function<void(std::vector<Entry>)>;

// How many rows of each kind a state has, as upstream counts a snapshot's keys.
using sm::RowCounts;

// What this process sent and received of whole states.
struct SnapshotFigures {
  std::uint64_t sent = 0;           // transfers that ended well
  std::uint64_t send_failures = 0;  // ... or not
  std::uint64_t resumed = 0;        // transfers that went on where an earlier one had ended
  std::uint64_t sent_bytes = 0;
  std::uint64_t resent_bytes = 0;  // of these, what had been sent before
  std::uint64_t received_bytes = 0;
};

// What became of an operator's wish that another node lead (administration.md §2.5). kStarted does not say that it
// does.
enum class TransferStatus : std::uint8_t { kStarted, kNotLeader, kNotVoter, kInProgress };

struct TransferReply {
  TransferStatus status{};
  NodeId from;                   // this node
  std::optional<NodeId> to;      // who was asked for or chosen; this node itself when there is nothing to change
  std::optional<NodeId> leader;  // as known to this node
  NodeSet voters;
};

// The watches of this node, and what became of earlier ones in this life.
struct WatchFigures {
  std::uint64_t open = 0;
  std::uint64_t waiting_bytes = 0;  // of messages that somebody is still to get
  std::uint64_t ended_too_slow = 0;
  std::uint64_t ended_no_memory = 0;
};

// Which fields a member's report has (admin.proto): those for a poll, for the cluster page, or for a bug report.
enum class ReportDetail : std::uint8_t { kBrief, kFull, kWithDiagnostics };

// What a member says about itself, or why it does not.
struct MemberAnswer {
  NodeId id;
  std::string address;                             // of its raft port; empty: not known
  std::expected<std::string, std::string> report;  // Environment::report of that node; empty: its version has none
  bool runs_upstream = false;                      // which is why there is no report
};

// Why a node's state must not leave it.
enum class StateDefect : std::uint8_t {
  kCorrupt,    // it is quarantined, or only an outline of a corrupt one
  kNotFilled,  // the directory began empty, and has not caught up with its cluster
  kDiverged,   // a leader has convicted it of another history
};

// This node's own view of itself and the cluster, for status calls, admin pages and metrics. A copy.
struct NodeStatus {
  RaftStatus raft;
  std::optional<LogId> last_applied;
  std::optional<LogId> committed;   // as the export reports it
  std::optional<LogId> snapshot;    // what the durable state covers, once a flush or an install was made
  RowCounts snapshot_rows;          // at that time
  bool flushing = false;            // the state is being made durable
  std::uint64_t flushed_rows = 0;   // changes of rows that flushes of this process made durable
  std::uint64_t backup_orders = 0;  // full backups that operators have ordered of this process
  std::uint64_t last_seq = 0;
  bool is_seq_raise_due = false;  // the state is an import that no client has written to
  std::uint64_t record_count = 0;
  bool hears_leader = false;  // it leads, or has heard its leader within an election timeout
  WallMillis log_time;        // no applied entry has a later one
  WallMillis next_log_time;   // of an entry that this node would propose now
  Membership applied_membership;
  std::optional<LogId> applied_membership_id;
  std::map<NodeId, meta::Node> nodes;  // the replicated node table
  io::LogStats log;
  std::uint64_t log_cached_items = 0;  // entries in memory
  std::uint64_t log_cached_bytes = 0;
  std::uint64_t proposals_pending = 0;
  std::uint64_t proposals_failed = 0;
  std::uint64_t leader_changes = 0;
  SnapshotFigures transfers;
  std::map<NodeId, std::uint64_t> received_bytes;  // of messages, by sender
  WatchFigures watches;
  std::uint64_t state_hash = 0;          // sm/state_hash.h
  bool quarantined = false;              // the state is known to be wrong
  std::uint64_t state_disputes = 0;      // checkpoints at which the voters' states differed without a majority
  std::uint64_t recent_quarantines = 0;  // of this process, within 24 hours
  NodeSet upstream_members;              // that still run databend-meta
  DiskLevel disk{};                      // how quick the log's disk is
  Duration sync_latency;                 // the median of its recent writes; 0: not known
  std::uint64_t free_bytes = 0;          // on that disk; 0: not known
  bool write_hangs = false;              // for an election timeout
  SpaceLevel space{};
  std::string shortage;                       // what this node does not do for want of room, with the remedy
  ClusterId cluster;                          // 0: not known
  std::optional<std::string> foreign_leader;  // leads another cluster that has this node as a member
  lifecycle::Wait wait;                       // why this node is not a member
  std::string waiting;                        // the same for the operator, with the advice
  Remedy remedy;                              // that advice
  std::optional<NodeId> sending_to;           // gets the whole state from this node
  bool installing = false;                    // takes over a whole state
  bool is_refilling = false;                  // receives or installs a snapshot with entries that it lacks
  std::optional<StateDefect> state_defect;
  bool stopped = false;
};

// Where a node belongs, as far as its log tells.
struct Place {
  ClusterId cluster;
  std::vector<Endpoint> voters;  // the other ones
  bool is_committed = false;     // an applied membership counts this directory, in the role that it asks for
};

// Which log entries an export has: all, or only those that the state has not applied.
enum class ExportedLog : std::uint8_t { kAll, kUnapplied };

// Everything a backup is made of, as of one moment: log and state agree with each other.
struct ExportSource {
  NodeId node_id;
  std::optional<HardState> hard_state;
  std::optional<LogId> committed;
  std::optional<LogId> purged;
  std::unique_ptr<io::EntryCursor> log;
  std::shared_ptr<const sm::Snapshot> state;
  bool has_other_voters = false;
};

}  // namespace metasrv::node
