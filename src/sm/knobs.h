#pragma once

#include <cstddef>

namespace metasrv::sm {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // The maximum number of prefixes that summarize the keys of a bulk entry (KeySummary).
  std::size_t summary_prefixes_max = 256;
  // One step of a ChangeLog covers as many rows as a RunIndex of about this size holds.
  std::size_t log_step_bytes = 512ULL * 1024;
  // How far beyond its own time an expiry sweep scans for the next expiry. A longer scan would pass the tombstones of
  // deleted records again and again. Without any look-ahead, every entry would need a scan.
  std::size_t expiry_look_ahead_ms = 64;
  // An entry with at least this many keys looks them up in batches.
  std::size_t preload_keys_min = 64;
  // The number of keys in one batched lookup. The work limit is checked between batches.
  std::size_t preload_step_keys = 4096;
  // A pending batch with at least this many rows is written in the background, because each row would take half a
  // microsecond on the event loop.
  std::size_t prepared_rows_min = 8192;

  // The knobs below determine the effect of entries, so all nodes of all releases need the same values.

  // How long the state remembers a write's request id, in log time.
  std::size_t request_memory_ms = 600'000;
  // The maximum number of request ids that the state remembers.
  std::size_t known_requests_max = 100'000;
  // The size limit for all remembered requests together, each counted with its reply and a flat charge. The newest
  // request alone may exceed it.
  std::size_t known_request_bytes_max = 64ULL * 1024 * 1024;
  // An entry removes at most this many expired request ids. It removes more only to free capacity for its own request.
  std::size_t forgotten_per_entry = 8;
  // The default size limit for all records in one reply. It fits the old and the new record of any put that the default
  // limits allow. Every replica applies this limit to the reply that it remembers for a request id (dedup.h).
  std::size_t reply_bytes_max = 64ULL * 1024 * 1024;
  // If the operator allows larger records, a reply may still hold twice its largest record, as a put needs, plus this
  // many bytes of smaller records.
  std::size_t beside_put_bytes = 4ULL * 1024 * 1024;
  // The number of leader epochs that a state remembers. A follower that has missed more elections is not checked for
  // divergence.
  std::size_t epochs_max = 256;
};
inline constinit Knobs knobs;

}  // namespace metasrv::sm
