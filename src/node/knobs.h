#pragma once

#include <cstddef>

namespace metasrv::node {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // Entries that are applied at once: their clients are answered in one turn of the loop.
  std::size_t apply_batch_entries = 1024;
  // Small steps with pauses spare the disk: 25 MiB/s at most, also on an idle node.
  std::size_t scrub_step_bytes = std::size_t{256} << 10U;
  // Checkpoints that a node reports.
  std::size_t own_checkpoints_max = 4;
  // Checkpoints of other nodes that it remembers.
  std::size_t reported_checkpoints_max = 16;
  // Differences that it remembers having logged.
  std::size_t audit_notes_max = 64;
  // Appends to one peer whose round trips are being measured.
  std::size_t timed_appends_max = 128;
  // An entry of this size is parsed off the loop, and applied to a draft while it is being replicated.
  std::size_t large_entry_bytes = std::size_t{12} << 10U;
  // Memory for the keys of committed entries that are not applied yet. Beyond it, all reads wait for them.
  std::size_t pending_key_bytes_max = std::size_t{16} << 20U;
  // Joins and removals that a leader serves at once.
  std::size_t member_requests_max = 64;
  // Acknowledgements wait while the installer has more than this many chunks to write.
  std::size_t unwritten_chunks_max = 8;
  // More than a sender's window: only repeated chunks get beyond it, and they are dropped.
  std::size_t unverified_bytes_max = std::size_t{12} << 20U;
  // Unacknowledged chunks: enough to keep a link busy, and little enough that a heartbeat behind them is not late.
  std::size_t window_chunks = 4;
  // Chunks that are cut before the window has room for them.
  std::size_t ahead_chunks = 2;
  // States that a sender keeps for transfers that may resume.
  std::size_t pins_max = 3;
  // Warnings about unknown senders, which must not fill the memory.
  std::size_t stranger_warnings_max = 64;
  // A log may keep a snapshot alive, so that a watcher's buffer holds only so many.
  std::size_t feed_logs_max = 32;
  // From this size on a payload is not copied into the message.
  std::size_t shared_payload_bytes_min = 65536;
  // From this size on the messages to all peers share one copy of the encoded entries.
  std::size_t shared_entries_bytes_min = 4096;
};
inline constinit Knobs knobs;

}  // namespace metasrv::node
