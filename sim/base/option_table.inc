// Every numeric option of a run has one row: OPTION(name, default value, distribution from which a seed draws it).
// kElsewhere means that the option depends on others, so only options_draw.cc or a fault may set it.

OPTION(seed, 1, kElsewhere)

// The cluster.
OPTION(nodes, 3, OneOf(1, 2, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5, 5, 5))
OPTION(learners, 0, kElsewhere)  // how many of the last nodes join as permanent learners
// 1: faults begin while nodes still join. 2: they begin while the first node starts.
OPTION(join_under_faults, 0, Sometimes(250'000, 1, 1))
// 1: all nodes start as members, as after an import, with no directory id recorded.
OPTION(import_like, 0, Sometimes(80'000, 1, 1))
OPTION(shared_terms, 0, kElsewhere)  // 1: nodes start with upstream's logs, whose leaders may share a term
OPTION(join_first, 0, Sometimes(500'000, 1, 1))  // 1: `join` always names only the first node
OPTION(first_id, 1, kElsewhere)  // the id of the first node; the others are consecutive
// 1: the operator restores the cluster from a backup, and the restored cluster runs through all phases.
OPTION(restore, 0, Sometimes(60'000, 1, 1))
OPTION(restore_after_ms, 1000, OneOf(0, 100, 500, 1500, 4000))  // how long faults run before the backup
OPTION(restore_lag_ms, 500, OneOf(0, 200, 1000))  // how long the cluster runs on after the backup
// 1: the backup is read from the node's stores, not through `Export`.
OPTION(restore_offline, 0, Sometimes(100'000, 1, 1))
// The size of the restored cluster, which gets new ids. 0 keeps the original nodes.
OPTION(restore_nodes, 0, OneOf(0, 0, 0, 1, 2, 3, 5))
OPTION(rollback, 0, kElsewhere)  // 1: all volumes are rolled back to snapshots taken at `restore_after_ms`
// How many times directories are lost, corrupted or rolled back beyond the fault model.
OPTION(disaster, 0, Sometimes(60'000, 1, 3))
OPTION(disaster_rollbacks, 1, OneOf(0, 1, 1))  // 0: disasters roll no directory back
// If above 0, the run has this many ordinary events on a healthy cluster, and no fault.
OPTION(ordinary_events, 0, kElsewhere)
// A server::IfEmpty. If above 0, the run begins with the archive of a cluster that has lost all volumes.
OPTION(if_empty, 0, kElsewhere)
OPTION(lost_term, 0, kElsewhere)  // with `if_empty`: the term that the lost leader has left on some empty disks
// 1: the first node has this option instead of `single`. 2: all voters have it.
OPTION(bootstrap_if_empty, 0, kElsewhere)
OPTION(declares_size, 0, kElsewhere)  // 1: all nodes have `cluster_size_file`
OPTION(heartbeat_ms, 50, Between(40, 80))
OPTION(election_min_ms, 200, kElsewhere)
OPTION(election_max_ms, 400, kElsewhere)
// Each process multiplies its heartbeat interval and election timeouts by a random factor up to this one.
OPTION(timing_spread, 1, Sometimes(120'000, 2, 4))
OPTION(append_entries_max, 64, OneOf(1, 2, 4, 32, 300))
OPTION(append_bytes_max, 65536, OneOf(64, 512, 65536, 1 << 20))
OPTION(inflight_max, 8, OneOf(1, 2, 4, 16, 64))
OPTION(inflight_bytes_max, 8 << 20, Sometimes(250'000, 1, 2000))
// The smallest window of bytes in flight to a slow member.
OPTION(window_bytes_min, 256, OneOf(32, 256, 2048, 65536))
OPTION(log_cache_items, 1'000'000, kElsewhere)  // entries kept in memory; older ones are read from disk
OPTION(apply_bytes_max, 4 << 20, kElsewhere)
OPTION(stop_wait_ms, 0, Sometimes(200'000, 1, 3000))  // ServerOptions::stop_wait
OPTION(apply_aside_bytes, 1 << 20, Sometimes(300'000, 0, 300))
OPTION(loop_rows, 8192, kElsewhere)  // NodeOptions::loop_work
OPTION(batch_rows, 81920, kElsewhere)  // NodeOptions::batch_work
OPTION(uncommitted_bytes_max, 64 << 20, Sometimes(250'000, 1, 1000))
OPTION(pending_writes_max, 65536, kElsewhere)  // the limit of unanswered writes on a node
OPTION(pending_bytes_max, 128 << 20, kElsewhere)
OPTION(pending_reads_max, 65536, kElsewhere)
OPTION(changes_max, 32, kElsewhere)  // the limit of queued membership changes
OPTION(promote_rounds_max, 10, kElsewhere)
OPTION(unapplied_entries_max, 5000, kElsewhere)
OPTION(command_bytes_max, 30 << 20, kElsewhere)
OPTION(loop_bytes, 4 << 20, kElsewhere)
OPTION(batch_bytes, 16 << 20, kElsewhere)
OPTION(flush_bytes, 64 << 20, kElsewhere)
OPTION(snapshot_pause_ms, 0, kElsewhere)
OPTION(start_timeout_ms, 180'000, kElsewhere)
OPTION(snapshot_logs, 64, OneOf(8, 16, 32, 64, 128, 1024))
OPTION(keep_logs, 16, OneOf(0, 2, 8, 32, 1000))
OPTION(keep_log_bytes, 1 << 30, Sometimes(100'000, 0, 5000))
OPTION(keep_for_peers_bytes, 0, Sometimes(250'000, 1000, 100'000))
OPTION(snapshot_chunk_bytes, 2048, OneOf(32, 64, 256, 4096, 1 << 20))
OPTION(mixed_chunks, 0, Sometimes(200'000, 1, 1))  // 1: every second node uses larger snapshot chunks
OPTION(snapshot_rate_bytes, 0, SometimesWide(300'000, 20'000, 500'000))  // per second; 0: no limit
OPTION(snapshot_stall_ms, 2000, kElsewhere)
OPTION(snapshot_pin_ms, 5000, OneOf(100, 1000, 5000, 60000))
OPTION(checkpoint_interval, 100, OneOf(1, 3, 10, 50, 1000))  // entries between state hash comparisons
OPTION(scrub_ms, 0, Sometimes(300'000, 100, 1500))  // the interval between scrubs; 0 disables them
OPTION(leader_wait_ms, 300, Between(50, 600))
OPTION(write_timeout_ms, 1500, Between(500, 3000))

OPTION(lease, 0, Sometimes(400'000, 1, 1))  // 1: leaders answer reads under a lease
// The clock drift that leases allow for. A seed makes it at least `drift_max_ppm`.
OPTION(lease_drift_ppm, 10000, kElsewhere)

// Access and logs.
// 0: no logins. Otherwise a writer and a reader have logins, whose Login::Source is this value minus 1.
OPTION(logins, 0, Sometimes(250'000, 1, 3))
OPTION(admin_login, 0, kElsewhere)  // a value of server::access::AdminLogin
OPTION(admin_apart, 0, Sometimes(200'000, 1, 1))  // 1: the admin port admits callers that the client port does not
OPTION(token_ttl_ms, 0, kElsewhere)  // 0: tokens never expire
OPTION(debug_log, 0, Sometimes(200'000, 1, 1))  // 1: the log is enabled at every level
OPTION(top_calls, 4096, kElsewhere)  // the limit of open calls that `top` tracks

// The archive.
// 1: all nodes have a `[backup]` section with the same bucket. The bucket's faults also set this option.
OPTION(archive, 0, Sometimes(80'000, 1, 1))
// 0: no encryption. 1: all nodes have one key. 2: every second node has a different key.
OPTION(archive_keys, 0, OneOf(0, 0, 0, 1, 1, 2))
OPTION(archive_upload_ms, 300, OneOf(200, 400, 1000))
OPTION(archive_survey_ms, 1000, kElsewhere)
OPTION(archive_full_ms, 2000, Between(700, 5000))
OPTION(archive_full_entries, 10'000'000, Sometimes(200'000, 20, 200))
OPTION(archive_retention_ms, 4000, kElsewhere)
// How many bytes of its log a node keeps because the archive lacks them.
OPTION(archive_keep_bytes, 1 << 30, Sometimes(250'000, 1, 20'000))
// The size limit for the entries in one log object, and for one step of a full backup.
OPTION(archive_object_bytes, 8 << 20, Sometimes(400'000, 200, 4000))
OPTION(archive_merge_objects, 256, Sometimes(800'000, 1, 5))
OPTION(archive_versioned, 0, Between(0, 1))  // 1: deletions in the bucket leave markers

// Phases.
OPTION(fault_ms, 8000, Between(1000, 8000))  // the length of the fault phase
OPTION(healing, 0, Between(0, 3))  // a value of Healing: which nodes must serve after the faults
// The shares of the next three options follow the planted bugs found per CPU minute (docs/internals/simulation.md).
OPTION(drill_orders, 0, Sometimes(200'000, 1, 3))  // how many procedures the operator runs after the recovery
// 1: at the end, the operator corrects the clocks and waits for all findings to disappear.
OPTION(inspection, 0, Sometimes(150'000, 1, 1))
// 1: a scenario (one procedure on a fresh cluster) follows the run. 2: the scenario replaces the run.
OPTION(scenario, 0, Sometimes(330'000, 1, 1))
// 1: the faults end with a power cut of all nodes, and the survivors return in any order.
OPTION(power_cut, 0, Sometimes(150'000, 1, 1))

// The network.
OPTION(delay_min_us, 200, Between(50, 500))
OPTION(delay_max_us, 2000, kElsewhere)
// 1: nodes use production's transport over simulated connections. 0: each message is a packet.
OPTION(peer_streams, 0, Sometimes(350'000, 1, 1))
OPTION(peer_secret, 0, kElsewhere)  // 1: the raft port demands the raft secret
OPTION(peer_ways, 1, kElsewhere)  // 2: the first dialer never connects, like TLS to a plaintext port
OPTION(peer_piece_bytes, 65536, kElsewhere)  // the most bytes that arrive at once on a peer connection
OPTION(peer_buffer_bytes, 262'144, kElsewhere)  // the bytes in flight on a connection, per direction
OPTION(peer_window_bytes, 0, kElsewhere)  // the raft port's HTTP/2 stream window; 0: production's
OPTION(peer_queue_bytes, 64 << 20, kElsewhere)  // PeerTransportOptions::queue_bytes_max
OPTION(peer_calls_max, 1'000'000'000, kElsewhere)  // the limit of calls on one peer connection

// Disks.
OPTION(sync_min_us, 100, Between(20, 500))
OPTION(sync_max_us, 2000, kElsewhere)
OPTION(flush_max_us, 5000, Between(1000, 30000))
OPTION(row_cost_us, 0, OneOf(1, 5, 20))  // the time that each state row costs on the event loop
// The size of a log file. A write takes at least 4 KiB.
OPTION(segment_bytes, 131'072, OneOf(8 << 10, 32 << 10, 64 << 10, 128 << 10, 256 << 10))
// The size of the state's in-memory row table.
OPTION(table_bytes, 65536, OneOf(4 << 10, 16 << 10, 64 << 10, 256 << 10))

// Faults. The file of each fault in sim/actors/faults defines its frequency and strength.
OPTION(theme, 0, kElsewhere)  // the Theme whose faults are likely
OPTION(down_max_ms, 1500, OneOf(50, 300, 1000, 3000))  // how long a crashed node stays down
OPTION(restart_spread_ms, 0, kElsewhere)  // the most that a supervisor adds to its pause before a restart
OPTION(cut_max_ms, 2000, OneOf(200, 600, 1500, 4000))  // how long a partition, a pause or a slow disk lasts
// The longest delay between a triggering event and its fault.
OPTION(trigger_delay_max_us, 4000, OneOf(10, 500, 4000, 20000))

// Clients.
OPTION(clients, 3, Between(1, 5))
// Further clients that follow Databend's rules. In turn, they run statements, wait for locks, and keep a cache.
OPTION(databend_clients, 0, Sometimes(400'000, 1, 4))
OPTION(think_max_ms, 60, OneOf(15, 50, 120, 400))
OPTION(client_timeout_ms, 800, Between(100, 2000))
OPTION(keys, 6, Between(1, 12))
// The share of writes that carry a request id, and are retried with that id.
OPTION(named_ppm, 0, SometimesWide(600'000, 50'000, 1'000'000))
OPTION(repeats_max, 3, Between(1, 5))  // the most retries of a write with a request id
OPTION(weight_put, 4, Between(1, 7))
OPTION(weight_delete, 1, Between(0, 3))
OPTION(weight_cas, 3, Between(0, 6))
OPTION(weight_ttl, 1, Between(0, 3))
OPTION(weight_txn, 3, Between(0, 6))
OPTION(weight_kv_txn, 1, Between(0, 3))
OPTION(weight_counter, 2, Between(0, 6))
OPTION(weight_sequential, 1, Between(0, 2))
OPTION(weight_delete_prefix, 1, Between(0, 1))
// If above 0, the operator enables `cascade_key`, clients use cascades, and some of their writes are invalid.
OPTION(weight_cascade, 0, Sometimes(250'000, 2, 16))
// With cascades: how often the operator switches them off for a while. 0 means never.
OPTION(cascades_off_every_ms, 0, Sometimes(300'000, 300, 2000))
OPTION(mass_keys, 0, kElsewhere)  // how many keys a bulk write has, to expire or be deleted together
OPTION(extremes, 0, Sometimes(200'000, 1, 1))  // 1: some expiries and times to live are near 2^64
OPTION(odd_keys, 0, Sometimes(150'000, 1, 1))  // 1: keys contain characters that JSON must escape
// Some values get up to this many extra random bytes.
OPTION(value_bytes_max, 0, SometimesWide(100'000, 20, 7000))
OPTION(weight_get, 5, Between(0, 6))
OPTION(weight_list, 2, Between(0, 6))
OPTION(watchers, 2, Between(0, 6))  // the number of clients that open watches
OPTION(watch_pause_max_ms, 300, OneOf(5, 100, 1000))  // the longest pause between two watches of a client
// A client cancels its watch after at most this time. 0 means never.
OPTION(watch_life_max_ms, 3000, OneOf(0, 50, 500, 5000))
// The share of watches whose client reads slowly.
OPTION(watch_slow_ppm, 0, SometimesWide(500'000, 50'000, 1'000'000))
OPTION(same_watches, 0, kElsewhere)  // 1: all watches load one range from one node, as after a reconnect
OPTION(watches_max, 65536, kElsewhere)  // the limit of watches on one node
OPTION(watch_buffer_bytes, 8 << 20, OneOf(400, 4000, 8 << 20))
OPTION(watch_memory_bytes, 256 << 20, OneOf(800, 6000, 8 << 20, 8 << 20))
OPTION(weight_export, 0, Sometimes(300'000, 1, 3))  // how many of 40 requests are exports
OPTION(api_piece_bytes, 65536, kElsewhere)  // the most bytes that arrive at once on a client connection
OPTION(api_buffer_bytes, 262'144, kElsewhere)  // the bytes in flight on a connection, per direction
// How many bytes a client may leave unread before its next requests wait.
OPTION(api_answers_bytes, 64 << 20, kElsewhere)
OPTION(api_room_bytes, 65536, kElsewhere)  // unread bytes of a response at which the node stops producing it
// The HTTP/2 stream window of client connections, in both directions. 0 means production's.
OPTION(api_window_bytes, 0, SometimesWide(500'000, 100, 10'000))
OPTION(api_memory_bytes, 0, kElsewhere)  // each memory budget of the client port; 0: more than a run needs
OPTION(api_value_bytes, 8000, kElsewhere)  // `grpc_limits.value_bytes_max`
// The share of calls that the client cancels, or sends with a short deadline.
OPTION(api_impatient_ppm, 0, SometimesWide(500'000, 20'000, 300'000))
OPTION(api_tool_ppm, 0, kElsewhere)  // the share of requests sent to the raft port; needs `peer_streams`
// Clients stop this long before the faults end.
OPTION(quiet_tail_ms, 0, Sometimes(200'000, 500, 3000))
