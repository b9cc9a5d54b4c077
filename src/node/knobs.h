#pragma once

#include <cstddef>

namespace metasrv::node {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The most entries in one apply batch. Their clients are answered in one turn of the event loop.
  std::size_t apply_batch_entries = 1024;
  // The bytes that the scrubber reads in one step. Small steps with pauses limit it to 25 MiB/s, even on an idle node.
  std::size_t scrub_step_bytes = std::size_t{256} << 10U;
  // How many of its own state-hash checkpoints a node reports to its peers.
  std::size_t own_checkpoints_max = 4;
  // How many state-hash checkpoints of other nodes a node remembers.
  std::size_t reported_checkpoints_max = 16;
  // How many state-hash mismatches the audit remembers, so that it logs each only once.
  std::size_t audit_notes_max = 64;
  // The most appends to one peer whose round-trip times are measured at once.
  std::size_t timed_appends_max = 128;
  // An entry of at least this size is parsed off the event loop, and executed speculatively while it is replicated.
  std::size_t large_entry_bytes = std::size_t{12} << 10U;
  // The memory limit for the keys of committed entries that are not applied yet. Beyond it, all reads wait until those
  // entries are applied.
  std::size_t pending_key_bytes_max = std::size_t{16} << 20U;
  // The most join and removal requests that a leader serves at once.
  std::size_t member_requests_max = 64;
  // A snapshot receiver delays its acknowledgements while more than this many chunks wait to be written.
  std::size_t unwritten_chunks_max = 8;
  // The most snapshot bytes that may wait for verification. This exceeds a sender's window, so only retransmitted
  // chunks go beyond it, and they are dropped.
  std::size_t unverified_bytes_max = std::size_t{12} << 20U;
  // The most unacknowledged snapshot chunks: enough to keep a link busy, but too few to delay a heartbeat behind them.
  std::size_t window_chunks = 4;
  // How many snapshot chunks a sender prepares before its window allows it to send them.
  std::size_t ahead_chunks = 2;
  // How many pinned states a snapshot sender keeps for transfers that may resume.
  std::size_t pins_max = 3;
  // The most distinct warnings about unknown senders that a node logs and remembers. The limit bounds their memory.
  std::size_t stranger_warnings_max = 64;
  // A watch may lag by this many bulk entries. They are limited because each keeps a snapshot of the state alive.
  std::size_t lagging_bulk_entries_max = 32;
  // A client may keep a snapshot without reading for this many looks at a disk that is short of space.
  std::size_t stalled_holder_checks_max = 10;
  // An entry's payload of at least this size is shared with the outgoing message instead of being copied into it.
  std::size_t shared_payload_bytes_min = 65536;
  // Encoded entries of at least this size are shared by the messages to all peers.
  std::size_t shared_entries_bytes_min = 4096;
};
inline constinit Knobs knobs;

}  // namespace metasrv::node
