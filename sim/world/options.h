#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "consensus/options.h"
#include "io/sim/faults.h"
#include "node/options.h"
#include "sim/faults/framework/fault_kind.h"
#include "sim/world/knobs.h"
#include "sim/world/orders.h"

namespace metasrv::sim {

// More than the log of any run.
inline constexpr std::uint64_t kAmpleLogBytes = std::uint64_t{1} << 30U;

// How the cluster must live on when the faults end (docs/SIMULATION.md, One run).
enum class Healing : std::uint64_t {
  kAll,       // everybody returns, the network is whole
  kCoreDead,  // a random majority lives on, the others stay dead
  kCoreDeaf,  // ... the others run but hear nothing
  kCoreMute,  // ... the others run but are not heard
  kCount,
};
[[nodiscard]] const char* ToString(Healing healing);

// Every option of one run. All are plain numbers with the unit in the name, so that tables print, parse and override
// them. Derived from the seed by name: overriding one changes no other.
struct RunOptions {
  std::uint64_t seed = 1;

  // The cluster.
  std::uint64_t nodes = 3;
  std::uint64_t learners = 0;           // of the nodes, the last ones join as learners for good
  std::uint64_t join_under_faults = 0;  // 1: faults begin while nodes still join; 2: while the first one starts
  std::uint64_t import_like = 0;        // 1: all nodes start as members, with disks that nobody has recorded
  std::uint64_t shared_terms = 0;       // 1: ... and with logs of databend-meta, whose leaders may share a term
  std::uint64_t join_first = 0;         // 1: `join` names the first node for ever, whatever became of that
  std::uint64_t first_id = 1;           // of the nodes; the others follow
  std::uint64_t restore = 0;  // 1: an operator restores the cluster from a backup and it goes through all again
  std::uint64_t restore_after_ms = 1000;  // of faults, then somebody takes a backup
  std::uint64_t restore_lag_ms = 500;     // what the cluster does afterwards is lost
  std::uint64_t restore_offline = 0;      // 1: the backup is read from the node's stores, not through `Export`
  std::uint64_t restore_nodes = 0;        // of the restored cluster, with other ids; 0: as before
  std::uint64_t rollback = 0;             // 1: in place of that, all volumes return to snapshots of that moment
  std::uint64_t disaster = 0;  // so often any directories are lost, corrupted or rolled back, beyond the fault model
  std::uint64_t if_empty = 0;  // an IfEmpty; above 0 the run begins with the archive of a cluster that lost all volumes
  std::uint64_t lost_term = 0;           // with `if_empty`: the term that the lost leader has left on some empty disks
  std::uint64_t bootstrap_if_empty = 0;  // 1: the first node has this option instead of `single`
  std::uint64_t declares_size = 0;       // 1: all nodes have `cluster_size_file`
  std::uint64_t heartbeat_ms = 50;
  std::uint64_t election_min_ms = 200;
  std::uint64_t election_max_ms = 400;
  std::uint64_t append_entries_max = 64;
  std::uint64_t append_bytes_max = 65536;
  std::uint64_t inflight_max = 8;
  std::uint64_t inflight_bytes_max = 8 << 20;
  std::uint64_t log_cache_items = 1'000'000;  // entries in memory; what is older is read back
  std::uint64_t apply_bytes_max = 4 << 20;
  std::uint64_t stop_wait_ms = 0;  // ServerOptions::stop_wait
  std::uint64_t apply_aside_bytes = 1 << 20;
  std::uint64_t loop_rows = 8192;    // NodeOptions::loop_work
  std::uint64_t batch_rows = 81920;  // NodeOptions::batch_work
  std::uint64_t uncommitted_bytes_max = 64 << 20;
  std::uint64_t pending_writes_max = 65536;  // that a node has not answered
  std::uint64_t pending_bytes_max = 128 << 20;
  std::uint64_t pending_reads_max = 65536;
  std::uint64_t changes_max = 32;  // of the membership, that may wait
  std::uint64_t promote_rounds_max = 10;
  std::uint64_t unapplied_entries_max = 5000;
  std::uint64_t command_bytes_max = 30 << 20;
  std::uint64_t loop_bytes = 4 << 20;
  std::uint64_t batch_bytes = 16 << 20;
  std::uint64_t flush_bytes = 64 << 20;
  std::uint64_t snapshot_pause_ms = 0;
  std::uint64_t start_timeout_ms = 180'000;
  std::uint64_t snapshot_logs = 64;
  std::uint64_t keep_logs = 16;
  std::uint64_t keep_log_bytes = 1 << 30;
  std::uint64_t keep_for_peers_bytes = 0;
  std::uint64_t snapshot_chunk_bytes = 2048;
  std::uint64_t mixed_chunks = 0;         // 1: every second node cuts snapshots into larger pieces
  std::uint64_t snapshot_rate_bytes = 0;  // per second; 0: no limit
  std::uint64_t snapshot_stall_ms = 2000;
  std::uint64_t snapshot_pin_ms = 5000;
  std::uint64_t checkpoint_interval = 100;  // entries between comparisons of states
  std::uint64_t scrub_ms = 0;               // between passes over the rows; 0: none
  std::uint64_t leader_wait_ms = 300;
  std::uint64_t write_timeout_ms = 1500;

  std::uint64_t lease = 0;                // 1: leaders answer reads under a lease
  std::uint64_t lease_drift_ppm = 10000;  // the drift bound that nodes believe in; at least drift_max_ppm when drawn

  KnobValues knobs = ProductionKnobs();

  // Access and logs.
  std::uint64_t logins = 0;        // 0: none; otherwise 1 + the Login::Source of a writer's and a reader's login
  std::uint64_t admin_login = 0;   // an AdminLogin
  std::uint64_t admin_apart = 0;   // 1: the admin port admits callers that the client port does not
  std::uint64_t token_ttl_ms = 0;  // 0: tokens never expire
  std::uint64_t debug_log = 0;     // 1: the log takes every level
  std::uint64_t top_calls = 4096;  // open calls that `top` follows

  // The archive.
  std::uint64_t archive = 0;       // 1: all nodes have `[backup]` with one bucket
  std::uint64_t archive_keys = 0;  // 0: plain text; 1: one key; 2: every second node has another one
  std::uint64_t archive_upload_ms = 300;
  std::uint64_t archive_survey_ms = 1000;
  std::uint64_t archive_full_ms = 2000;
  std::uint64_t archive_full_entries = 10'000'000;
  std::uint64_t archive_retention_ms = 4000;
  std::uint64_t archive_keep_bytes = 1 << 30;    // of the log, while the archive lacks them
  std::uint64_t archive_object_bytes = 8 << 20;  // of entries in one object, and of one step of a full backup
  std::uint64_t archive_merge_objects = 256;
  std::uint64_t archive_versioned = 0;  // 1: deletions in the bucket leave markers

  // Phases.
  std::uint64_t fault_ms = 8000;
  std::uint64_t heal_ms = 8000;
  std::uint64_t healing = 0;
  std::uint64_t drill_orders = 0;  // that an operator gives to the healed cluster
  std::uint64_t inspection = 0;    // 1: the operator then reads all pages of a node
  std::uint64_t power_cut = 0;     // 1: the faults end with a power cut of all; survivors return in any order

  // The network.
  std::uint64_t delay_min_us = 200;
  std::uint64_t delay_max_us = 2000;
  std::uint64_t peer_streams = 0;                // 1: nodes use production's transport over connections; 0: packets
  std::uint64_t peer_secret = 0;                 // 1: the raft port demands the raft secret
  std::uint64_t peer_ways = 1;                   // 2: the first way to dial never connects, as TLS to a plain port
  std::uint64_t peer_piece_bytes = 65536;        // that arrive at once, at most
  std::uint64_t peer_buffer_bytes = 262'144;     // of a connection, on the way in one direction
  std::uint64_t peer_window_bytes = 0;           // of HTTP/2 streams to the raft port; 0: as in production
  std::uint64_t peer_queue_bytes = 64 << 20;     // PeerTransportOptions::queue_bytes_max
  std::uint64_t peer_calls_max = 1'000'000'000;  // on one connection

  // Disks.
  std::uint64_t sync_min_us = 100;
  std::uint64_t sync_max_us = 2000;
  std::uint64_t flush_max_us = 5000;
  std::uint64_t row_cost_us = 0;          // of a row of the state that a node touches on its loop
  std::uint64_t segment_bytes = 131'072;  // of a file of the log
  std::uint64_t table_bytes = 65536;      // of the state's rows in memory

  // Faults. How rare and how strong each of them is, its own file in sim/faults says.
  std::uint64_t theme = 0;                    // the Theme whose faults are likely
  std::uint64_t down_max_ms = 1500;           // how long a crashed node stays down
  std::uint64_t cut_max_ms = 2000;            // how long a partition, a pause or a slow disk lasts
  std::uint64_t trigger_delay_max_us = 4000;  // how long after its occasion a fault strikes
  FaultValues faults;

  // Clients.
  std::uint64_t clients = 3;
  std::uint64_t think_max_ms = 60;
  std::uint64_t client_timeout_ms = 800;
  std::uint64_t keys = 6;
  std::uint64_t named_ppm = 0;    // writes that carry a request id and are tried again under it
  std::uint64_t repeats_max = 3;  // ... up to so often
  std::uint64_t weight_put = 4;
  std::uint64_t weight_delete = 1;
  std::uint64_t weight_cas = 3;
  std::uint64_t weight_ttl = 1;
  std::uint64_t weight_txn = 3;
  std::uint64_t weight_kv_txn = 1;
  std::uint64_t weight_counter = 2;
  std::uint64_t weight_sequential = 1;
  std::uint64_t weight_delete_prefix = 1;
  std::uint64_t mass_keys = 0;        // that some transactions write at once, to expire or be deleted together
  std::uint64_t extremes = 0;         // 1: some expiries and times to live are near 2^64
  std::uint64_t odd_keys = 0;         // 1: keys contain characters that JSON must escape
  std::uint64_t value_bytes_max = 0;  // some values get up to so many more bytes, of any kind
  std::uint64_t weight_get = 5;
  std::uint64_t weight_list = 2;
  std::uint64_t watchers = 2;              // clients that watch
  std::uint64_t watch_pause_max_ms = 300;  // between two watches of one client
  std::uint64_t watch_life_max_ms = 3000;  // after this long a watch is given up; 0: never
  std::uint64_t watch_slow_ppm = 0;        // watches whose client takes long for each message
  std::uint64_t same_watches = 0;          // 1: all load one range from one node, as after a reconnect
  std::uint64_t watches_max = 65536;       // of a node
  std::uint64_t watch_buffer_bytes = 8 << 20;
  std::uint64_t watch_memory_bytes = 256 << 20;
  std::uint64_t weight_export = 0;  // of 40 requests
  std::uint64_t api = 0;            // 1: clients speak gRPC over connections, and the nodes serve them as in production
  std::uint64_t api_piece_bytes = 65536;       // that arrive at once, at most
  std::uint64_t api_buffer_bytes = 262'144;    // of a connection, on the way in one direction
  std::uint64_t api_answers_bytes = 64 << 20;  // that a client may leave unread before its next requests wait
  std::uint64_t api_room_bytes = 65536;        // of an answer that is not read, beyond which no more of it is made
  std::uint64_t api_window_bytes = 0;          // of HTTP/2 streams, in both directions; 0: as in production
  std::uint64_t api_memory_bytes = 0;          // of each budget of the client port; 0: more than a run needs
  std::uint64_t api_value_bytes = 8000;        // `grpc_limits.value_bytes_max`
  std::uint64_t api_impatient_ppm = 0;         // calls that the client cancels, or sends with a short deadline
  std::uint64_t api_tool_ppm = 0;              // requests that go to the raft port as JSON; needs `peer_streams`
  std::uint64_t quiet_tail_ms = 0;             // clients rest for this long before the faults end

  // What a person does to the cluster besides; never drawn. Each is an assignment of its own: "do=crash:1:2000000:500".
  std::vector<Order> orders = {};

  [[nodiscard]] Healing healing_mode() const { return static_cast<Healing>(healing); }
  [[nodiscard]] node::NodeOptions ToNodeOptions(NodeId id) const;
  // What the simulated world does to messages, connections, disks and clocks by itself. Clocks: the limits.
  [[nodiscard]] io::Faults ToWorldFaults() const;
};

// All options of a seed: a swarm, in which every fault kind is off in some runs and mild or wild in others.
[[nodiscard]] RunOptions DeriveOptions(std::uint64_t seed);

// "name=value" of every option, in order.
[[nodiscard]] std::vector<std::string> Describe(const RunOptions& options);

// Sets one option from "name=value".
// Errors: what is wrong with it.
[[nodiscard]] std::expected<void, std::string> Override(RunOptions& options, std::string_view assignment);

}  // namespace metasrv::sim
