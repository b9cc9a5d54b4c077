#pragma once

#include <cstdint>

#include "common/time.h"
#include "io/sim/disk/sim_file_system.h"

namespace metasrv::io {

// What the network does to messages. Rates are in parts per million of the messages of a link.
struct NetworkFaults {
  Duration delay_min = Duration::Micros(200);
  Duration delay_max = Duration::Micros(1000);
  std::uint32_t loss_ppm = 0;
  std::uint32_t duplicate_ppm = 0;                      // one-way messages only: a second copy arrives on its own
  Duration duplicate_delay_max = Duration::Millis(50);  // how late the copy may be; long values make ghosts
  std::uint32_t reorder_ppm = 0;                        // messages that ignore the order of their link
  std::uint32_t tail_ppm = 0;                           // messages with up to `tail_max` of extra delay
  Duration tail_max = Duration::Millis(200);
};

// What becomes of connections. Rates are in parts per million of the pieces in which bytes arrive.
struct StreamFaults {
  Duration delay_min = Duration::Micros(100);
  Duration delay_max = Duration::Micros(1000);
  std::uint64_t piece_bytes_max = 65536;
  std::uint64_t buffer_bytes = 262'144;       // on their way in one direction; with so many, who sends has to wait
  std::uint32_t cut_ppm = 0;                  // pieces in the middle of which the connection breaks
  std::uint32_t stall_ppm = 0;                // pieces before which the other side reads nothing for a while ...
  Duration stall_max = Duration::Seconds(1);  // ... of at most this length
  std::uint64_t read_bytes_per_second = 0;    // at which clients read; 0: no limit
  std::uint32_t no_files_ppm = 0;             // of the connections: the system has no file for them
};

// What the storage engine does by itself.
struct EngineFaults {
  std::uint32_t early_flush_ppm = 250'000;  // of the writes and drops are durable at once
  std::uint32_t round_ppm = 100'000;        // of the durable changes are followed by a round of compaction
  std::uint32_t would_block_ppm = 0;        // of the rows make a non-blocking read give up
};

// What a disk does. Rates are in parts per million of the jobs, unless a member says otherwise.
struct DiskFaults {
  Duration sync_min = Duration::Micros(100);
  Duration sync_max = Duration::Micros(1000);
  Duration flush_min = Duration::Micros(500);  // the long jobs of the state store
  Duration flush_max = Duration::Millis(5);
  Duration read_min = Duration::Micros(50);  // reading entries of the log back
  Duration read_max = Duration::Micros(500);
  std::uint32_t read_slow_ppm = 0;  // reads that take up to `read_slow_max` longer
  Duration read_slow_max = Duration::Millis(100);
  std::uint32_t slow_ppm = 0;  // operations that take `slow_factor` times as long
  std::uint32_t slow_factor = 20;
  std::uint32_t short_ppm = 0;        // of the reads and writes
  std::uint32_t interrupted_ppm = 0;  // of the starts, imports and takeovers: one of their calls fails, or never ends
  FileSystemTraits traits;
  EngineFaults engine;
};

// How wrong a node's clocks are.
struct ClockFaults {
  std::int32_t drift_ppm = 0;         // monotonic clock: > 0 runs fast. Requires: within +-900'000
  std::int64_t wall_skew_millis = 0;  // wall clock: > 0 is ahead
};

// All rates and limits of one run.
struct Faults {
  NetworkFaults network;
  DiskFaults disk;
  ClockFaults clock;
  StreamFaults streams;
};

}  // namespace metasrv::io
