#pragma once

#include <cstddef>

namespace metasrv::sm {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // Prefixes that stand for the keys of a bulk entry.
  std::size_t summary_prefixes_max = 256;
  // A sweep looks this far beyond its time for the next expiry. Further on, it would walk over the tombstones of
  // deleted records again and again; without a look ahead, every entry would need a scan.
  std::size_t expiry_look_ahead_ms = 64;
  // From this many keys on, an entry looks them up together ...
  std::size_t preload_keys_min = 64;
  // ... so many at a time. The limit of its work is checked in between.
  std::size_t preload_step_keys = 4096;
  // From this many rows on, a draft writes them off the loop, where each would take half a microsecond.
  std::size_t prepared_rows_min = 8192;

  // The knobs below decide what entries do, so all nodes of all releases need the same values.

  // How long a named write is known, in log time.
  std::size_t request_memory_ms = 600'000;
  // How many named writes are known.
  std::size_t known_requests_max = 100'000;
  // What all of them may take together, each with its reply and a flat charge; the newest one may be larger.
  std::size_t known_request_bytes_max = 64ULL * 1024 * 1024;
  // An entry removes at most so many requests that are out of date, and more only to make room for its own.
  std::size_t forgotten_per_entry = 8;
  // What the records in one reply may take together by default: enough for the old and the new one of any put that the
  // default limits allow. The reply that is kept for a named write has this limit on every replica (dedup.h).
  std::size_t reply_bytes_max = 64ULL * 1024 * 1024;
  // Where operators allow larger records, a put still answers with both of its own, and has room for smaller ones.
  std::size_t beside_put_bytes = 4ULL * 1024 * 1024;
  // Leader epochs that a state remembers. A follower that has missed more elections is not checked for divergence.
  std::size_t epochs_max = 256;
};
inline constinit Knobs knobs;

}  // namespace metasrv::sm
