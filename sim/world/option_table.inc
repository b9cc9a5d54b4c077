// Every numeric option of a run, in one row: OPTION(name, value unless it is drawn, how a seed draws it).
// kElsewhere: the option depends on others, so options_draw.cc or a fault sets it, if anything does.

OPTION(seed, 1, kElsewhere)

// The cluster.
OPTION(nodes, 3, OneOf(1, 2, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5, 5, 5))
OPTION(learners, 0, kElsewhere)  // of the nodes, the last ones join as learners for good
OPTION(join_under_faults, 0, Sometimes(250'000, 1, 1))  // 1: faults begin while nodes still join; 2: while the first one starts
OPTION(import_like, 0, Sometimes(80'000, 1, 1))  // 1: all nodes start as members, with disks that nobody has recorded
OPTION(shared_terms, 0, kElsewhere)  // 1: ... and with logs of databend-meta, whose leaders may share a term
OPTION(join_first, 0, Sometimes(500'000, 1, 1))  // 1: `join` names the first node for ever, whatever became of that
OPTION(first_id, 1, kElsewhere)  // of the nodes; the others follow
OPTION(restore, 0, Sometimes(60'000, 1, 1))  // 1: an operator restores the cluster from a backup and it goes through all again
OPTION(restore_after_ms, 1000, OneOf(0, 100, 500, 1500, 4000))  // of faults, then somebody takes a backup
OPTION(restore_lag_ms, 500, OneOf(0, 200, 1000))  // what the cluster does afterwards is lost
OPTION(restore_offline, 0, Sometimes(100'000, 1, 1))  // 1: the backup is read from the node's stores, not through `Export`
OPTION(restore_nodes, 0, OneOf(0, 0, 0, 1, 2, 3, 5))  // of the restored cluster, with other ids; 0: as before
OPTION(rollback, 0, kElsewhere)  // 1: in place of that, all volumes return to snapshots of that moment
OPTION(disaster, 0, Sometimes(60'000, 1, 3))  // so often any directories are lost, corrupted or rolled back, beyond the fault model
OPTION(disaster_rollbacks, 1, OneOf(0, 1, 1))  // 0: those disasters roll nothing back
OPTION(ordinary_events, 0, kElsewhere)  // above 0 the run has so many ordinary events on a healthy cluster, and no fault
OPTION(if_empty, 0, kElsewhere)  // an IfEmpty; above 0 the run begins with the archive of a cluster that lost all volumes
OPTION(lost_term, 0, kElsewhere)  // with `if_empty`: the term that the lost leader has left on some empty disks
OPTION(bootstrap_if_empty, 0, kElsewhere)  // 1: the first node has this option instead of `single`
OPTION(declares_size, 0, kElsewhere)  // 1: all nodes have `cluster_size_file`
OPTION(heartbeat_ms, 50, Between(40, 80))
OPTION(election_min_ms, 200, kElsewhere)
OPTION(election_max_ms, 400, kElsewhere)
OPTION(timing_spread, 1, Sometimes(120'000, 2, 4))  // each process has these three times up to so many times as long
OPTION(append_entries_max, 64, OneOf(1, 2, 4, 32, 300))
OPTION(append_bytes_max, 65536, OneOf(64, 512, 65536, 1 << 20))
OPTION(inflight_max, 8, OneOf(1, 2, 4, 16, 64))
OPTION(inflight_bytes_max, 8 << 20, Sometimes(250'000, 1, 2000))
OPTION(window_bytes_min, 256, OneOf(32, 256, 2048, 65536))  // of what is in flight to a slow member
OPTION(log_cache_items, 1'000'000, kElsewhere)  // entries in memory; what is older is read back
OPTION(apply_bytes_max, 4 << 20, kElsewhere)
OPTION(stop_wait_ms, 0, Sometimes(200'000, 1, 3000))  // ServerOptions::stop_wait
OPTION(apply_aside_bytes, 1 << 20, Sometimes(300'000, 0, 300))
OPTION(loop_rows, 8192, kElsewhere)  // NodeOptions::loop_work
OPTION(batch_rows, 81920, kElsewhere)  // NodeOptions::batch_work
OPTION(uncommitted_bytes_max, 64 << 20, Sometimes(250'000, 1, 1000))
OPTION(pending_writes_max, 65536, kElsewhere)  // that a node has not answered
OPTION(pending_bytes_max, 128 << 20, kElsewhere)
OPTION(pending_reads_max, 65536, kElsewhere)
OPTION(changes_max, 32, kElsewhere)  // of the membership, that may wait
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
OPTION(mixed_chunks, 0, Sometimes(200'000, 1, 1))  // 1: every second node cuts snapshots into larger pieces
OPTION(snapshot_rate_bytes, 0, SometimesWide(300'000, 20'000, 500'000))  // per second; 0: no limit
OPTION(snapshot_stall_ms, 2000, kElsewhere)
OPTION(snapshot_pin_ms, 5000, OneOf(100, 1000, 5000, 60000))
OPTION(checkpoint_interval, 100, OneOf(1, 3, 10, 50, 1000))  // entries between comparisons of states
OPTION(scrub_ms, 0, Sometimes(300'000, 100, 1500))  // between passes over the rows; 0: none
OPTION(leader_wait_ms, 300, Between(50, 600))
OPTION(write_timeout_ms, 1500, Between(500, 3000))

OPTION(lease, 0, Sometimes(400'000, 1, 1))  // 1: leaders answer reads under a lease
OPTION(lease_drift_ppm, 10000, kElsewhere)  // the drift bound that nodes believe in; at least drift_max_ppm when drawn

// Access and logs.
OPTION(logins, 0, Sometimes(250'000, 1, 3))  // 0: none; otherwise 1 + the Login::Source of a writer's and a reader's login
OPTION(admin_login, 0, kElsewhere)  // an AdminLogin
OPTION(admin_apart, 0, Sometimes(200'000, 1, 1))  // 1: the admin port admits callers that the client port does not
OPTION(token_ttl_ms, 0, kElsewhere)  // 0: tokens never expire
OPTION(debug_log, 0, Sometimes(200'000, 1, 1))  // 1: the log takes every level
OPTION(top_calls, 4096, kElsewhere)  // open calls that `top` follows

// The archive.
OPTION(archive, 0, Sometimes(80'000, 1, 1))  // 1: all nodes have `[backup]` with one bucket; its faults set this too
OPTION(archive_keys, 0, OneOf(0, 0, 0, 1, 1, 2))  // 0: plain text; 1: one key; 2: every second node has another one
OPTION(archive_upload_ms, 300, OneOf(200, 400, 1000))
OPTION(archive_survey_ms, 1000, kElsewhere)
OPTION(archive_full_ms, 2000, Between(700, 5000))
OPTION(archive_full_entries, 10'000'000, Sometimes(200'000, 20, 200))
OPTION(archive_retention_ms, 4000, kElsewhere)
OPTION(archive_keep_bytes, 1 << 30, Sometimes(250'000, 1, 20'000))  // of the log, while the archive lacks them
OPTION(archive_object_bytes, 8 << 20, Sometimes(400'000, 200, 4000))  // of entries in one object, and of one step of a full backup
OPTION(archive_merge_objects, 256, Sometimes(800'000, 1, 5))
OPTION(archive_versioned, 0, Between(0, 1))  // 1: deletions in the bucket leave markers

// Phases.
OPTION(fault_ms, 8000, Between(1000, 8000))
OPTION(healing, 0, Between(0, 3))
OPTION(drill_orders, 0, Between(0, 3))  // that an operator gives to the healed cluster
OPTION(inspection, 0, Sometimes(300'000, 1, 1))  // 1: the operator then sets the clocks right, and waits for the findings to end
OPTION(scenario, 0, Sometimes(500'000, 1, 1))  // 1: one procedure on a fresh cluster follows the run; 2: it replaces the run
OPTION(power_cut, 0, Sometimes(150'000, 1, 1))  // 1: the faults end with a power cut of all; survivors return in any order

// The network.
OPTION(delay_min_us, 200, Between(50, 500))
OPTION(delay_max_us, 2000, kElsewhere)
OPTION(peer_streams, 0, Sometimes(350'000, 1, 1))  // 1: nodes use production's transport over connections; 0: packets
OPTION(peer_secret, 0, kElsewhere)  // 1: the raft port demands the raft secret
OPTION(peer_ways, 1, kElsewhere)  // 2: the first way to dial never connects, as TLS to a plain port
OPTION(peer_piece_bytes, 65536, kElsewhere)  // that arrive at once, at most
OPTION(peer_buffer_bytes, 262'144, kElsewhere)  // of a connection, on the way in one direction
OPTION(peer_window_bytes, 0, kElsewhere)  // of HTTP/2 streams to the raft port; 0: as in production
OPTION(peer_queue_bytes, 64 << 20, kElsewhere)  // PeerTransportOptions::queue_bytes_max
OPTION(peer_calls_max, 1'000'000'000, kElsewhere)  // on one connection

// Disks.
OPTION(sync_min_us, 100, Between(20, 500))
OPTION(sync_max_us, 2000, kElsewhere)
OPTION(flush_max_us, 5000, Between(1000, 30000))
OPTION(row_cost_us, 0, OneOf(1, 5, 20))  // of a row of the state that a node touches on its loop
OPTION(segment_bytes, 131'072, OneOf(8 << 10, 32 << 10, 64 << 10, 128 << 10, 256 << 10))  // of a file of the log; a write takes at least 4 KiB
OPTION(table_bytes, 65536, OneOf(4 << 10, 16 << 10, 64 << 10, 256 << 10))  // of the state's rows in memory

// Faults. How rare and how strong each of them is, its own file in sim/faults says.
OPTION(theme, 0, kElsewhere)  // the Theme whose faults are likely
OPTION(down_max_ms, 1500, OneOf(50, 300, 1000, 3000))  // how long a crashed node stays down
OPTION(cut_max_ms, 2000, OneOf(200, 600, 1500, 4000))  // how long a partition, a pause or a slow disk lasts
OPTION(trigger_delay_max_us, 4000, OneOf(10, 500, 4000, 20000))  // how long after its occasion a fault strikes

// Clients.
OPTION(clients, 3, Between(1, 5))
OPTION(databend_clients, 0, Sometimes(400'000, 1, 4))  // more clients, with Databend's rules: in turn statements, a lock waiter and a cache
OPTION(think_max_ms, 60, OneOf(15, 50, 120, 400))
OPTION(client_timeout_ms, 800, Between(100, 2000))
OPTION(keys, 6, Between(1, 12))
OPTION(named_ppm, 0, SometimesWide(600'000, 50'000, 1'000'000))  // writes that carry a request id and are tried again under it
OPTION(repeats_max, 3, Between(1, 5))  // ... up to so often
OPTION(weight_put, 4, Between(1, 7))
OPTION(weight_delete, 1, Between(0, 3))
OPTION(weight_cas, 3, Between(0, 6))
OPTION(weight_ttl, 1, Between(0, 3))
OPTION(weight_txn, 3, Between(0, 6))
OPTION(weight_kv_txn, 1, Between(0, 3))
OPTION(weight_counter, 2, Between(0, 6))
OPTION(weight_sequential, 1, Between(0, 2))
OPTION(weight_delete_prefix, 1, Between(0, 1))
OPTION(mass_keys, 0, kElsewhere)  // that some transactions write at once, to expire or be deleted together
OPTION(extremes, 0, Sometimes(200'000, 1, 1))  // 1: some expiries and times to live are near 2^64
OPTION(odd_keys, 0, Sometimes(150'000, 1, 1))  // 1: keys contain characters that JSON must escape
OPTION(value_bytes_max, 0, SometimesWide(100'000, 20, 7000))  // some values get up to so many more bytes, of any kind
OPTION(weight_get, 5, Between(0, 6))
OPTION(weight_list, 2, Between(0, 6))
OPTION(watchers, 2, Between(0, 6))  // clients that watch
OPTION(watch_pause_max_ms, 300, OneOf(5, 100, 1000))  // between two watches of one client
OPTION(watch_life_max_ms, 3000, OneOf(0, 50, 500, 5000))  // after this long a watch is given up; 0: never
OPTION(watch_slow_ppm, 0, SometimesWide(500'000, 50'000, 1'000'000))  // watches whose client takes long for each message
OPTION(same_watches, 0, kElsewhere)  // 1: all load one range from one node, as after a reconnect
OPTION(watches_max, 65536, kElsewhere)  // of a node
OPTION(watch_buffer_bytes, 8 << 20, OneOf(400, 4000, 8 << 20))
OPTION(watch_memory_bytes, 256 << 20, OneOf(800, 6000, 8 << 20, 8 << 20))
OPTION(weight_export, 0, Sometimes(300'000, 1, 3))  // of 40 requests
OPTION(api_piece_bytes, 65536, kElsewhere)  // that arrive at once, at most
OPTION(api_buffer_bytes, 262'144, kElsewhere)  // of a connection, on the way in one direction
OPTION(api_answers_bytes, 64 << 20, kElsewhere)  // that a client may leave unread before its next requests wait
OPTION(api_room_bytes, 65536, kElsewhere)  // of an answer that is not read, beyond which no more of it is made
OPTION(api_window_bytes, 0, SometimesWide(500'000, 100, 10'000))  // of HTTP/2 streams, in both directions; 0: as in production
OPTION(api_memory_bytes, 0, kElsewhere)  // of each budget of the client port; 0: more than a run needs
OPTION(api_value_bytes, 8000, kElsewhere)  // `grpc_limits.value_bytes_max`
OPTION(api_impatient_ppm, 0, SometimesWide(500'000, 20'000, 300'000))  // calls that the client cancels, or sends with a short deadline
OPTION(api_tool_ppm, 0, kElsewhere)  // requests that go to the raft port as JSON; needs `peer_streams`
OPTION(quiet_tail_ms, 0, Sometimes(200'000, 500, 3000))  // clients rest for this long before the faults end
