#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/remedy.h"
#include "consensus/options.h"
#include "io/directory_record.h"
#include "sm/work_limit.h"

namespace metasrv::node {

// Why a leader gives leadership away.
enum class HandOverReason : std::uint8_t { kOperator, kStopping, kSlowDisk, kFullDisk, kLowSpace };

// How much watches may take of a node.
struct WatchLimits {
  bool on = true;
  std::size_t watches_max = 65536;
  std::size_t buffer_bytes = std::size_t{32} * 1024 * 1024;  // that may wait for one of them
  std::size_t memory_bytes =
      std::size_t{256} * 1024 * 1024;  // that may wait for all of them; shared messages count once
};

// Three surveys of a leader, and still a first start within one second.
inline constexpr Duration kBootstrapDelay = Duration::Millis(600);

struct NodeOptions {
  RaftOptions raft;  // raft.id is the configured id; the id stored on disk wins
  Endpoint raft_advertise;
  std::optional<std::string> grpc_advertise;      // host:port published to clients
  std::optional<std::string> raft_tls_advertise;  // host:port of the second raft port, published to peers
  bool single = false;                            // bootstrap a one-node cluster when the disk is empty
  std::vector<Endpoint> join;                     // members to ask for admission, in order
  bool bootstrap_if_empty = false;                // as `single`, but only if all nodes of `join` are empty too
  std::string cluster_name;  // the node joins no cluster with another name; empty if the operator has set none
  io::Repair repair;
  bool is_converted = false;  // as in Recovered
  bool learner = false;       // join as a non-voting member
  Duration wait_leader_timeout = Duration::Seconds(180);
  // An empty node with `single` waits this long for a cluster that has it as a member, before it bootstraps its own.
  Duration bootstrap_delay;
  Site site;

  // A write or read that finds no leader waits this long for one. It is half of the shortest timeout that Databend
  // ships with, so the other waits that a client must outlast are derived from it.
  Duration leader_wait = Duration::Seconds(2);
  // An accepted write is answered "unknown" after this long. It is the longest timeout that Databend ships with,
  // so that no statement fails while its client would still wait.
  Duration write_timeout = Duration::Seconds(60);
  // A confirmed read waits at most this long for its entries.
  Duration catch_up_timeout = Duration::Seconds(20);

  // A write to the log that hangs for this long makes a leader step down if another node can follow it.
  // No node campaigns while it lasts.
  Duration disk_step_down_after = Duration::Seconds(10);
  // ... and after this long the node ends, unless the cluster needs it to serve reads.
  Duration disk_exit_after = Duration::Seconds(60);
  // A leader with a slow or almost full disk tries to hand over no more often than this.
  Duration disk_hand_over_pause = Duration::Seconds(5);

  std::uint64_t snapshot_logs_since_last = 1024;  // flush the state after this many applied entries
  std::uint64_t flush_bytes = 64 * 1024 * 1024;   // ... or this many bytes of them
  // Entries alone do not cause a flush before this long after the last one began: under load, flushing costs more than
  // a few more entries to replay.
  Duration snapshot_pause;
  std::uint64_t max_applied_log_to_keep = 1000;  // entries kept behind the flushed state
  // ... of at most so many bytes. They give way when the disk is short of space.
  std::uint64_t keep_log_bytes = std::uint64_t{1} << 30U;
  // A leader keeps more of them for peers that answer and lag behind, up to this many bytes.
  std::uint64_t keep_for_peers_bytes = 256 * 1024 * 1024;
  // Every node keeps the entries that the archive lacks (Node::HoldLog), up to this many bytes. 0: no archive.
  std::uint64_t keep_for_archive_bytes = 0;
  std::size_t snapshot_chunk_bytes = 1024 * 1024;
  std::uint64_t snapshot_rate_bytes = 0;            // per second, of outgoing transfers; 0: no limit
  Duration snapshot_stall = Duration::Seconds(20);  // a transfer without progress for so long is given up
  // What was pinned or staged waits so long for its resumption. Requires: longer than a chunk takes at the rate.
  Duration snapshot_pin_keep = Duration::Seconds(600);
  // Background work is throttled while writes are at most this far apart on average (background_budget.h).
  Duration busy_write_gap = Duration::Millis(1);
  std::uint64_t checkpoint_interval = 1000;                // entries between comparisons of states; 0: none
  Duration state_scrub_interval = Duration::Seconds(600);  // between passes over the rows; 0: none
  std::size_t command_bytes_max = 30 * 1024 * 1024;
  std::uint64_t reply_bytes_max = std::uint64_t{64} << 20U;  // of the records in the reply to one write
  // Commands of so many bytes together are applied beside the loop.
  std::size_t apply_aside_bytes = 1024 * 1024;
  // So are entries that do more work than this.
  sm::WorkLimit loop_work{.rows = 8192, .bytes = std::size_t{4} << 20U};
  // What one batch of entries may do in memory. An entry that does more by itself is a bulk entry (decision 0041).
  sm::WorkLimit batch_work{.rows = 81920, .bytes = std::size_t{16} << 20U};
  std::size_t pending_writes_max = 65536;
  std::size_t pending_bytes_max = 128 * 1024 * 1024;  // of these writes
  std::size_t pending_reads_max = 65536;
  std::size_t pending_changes_max = 1024;
  WatchLimits watch;

  // Free space of the data directory's disk: below `low` nothing is accepted that makes the state grow; below
  // `critical` this node neither leads nor stores entries (docs/internals/storage.md, Full disks). Requires: critical
  // <= low.
  std::uint64_t disk_free_low = 512ULL * 1024 * 1024;
  std::uint64_t disk_free_critical = 256ULL * 1024 * 1024;
  Duration disk_check_interval = Duration::Millis(500);
};

}  // namespace metasrv::node
