#pragma once

#include <cstddef>
#include <cstdint>

#include "common/time.h"

namespace metasrv::archive {

// The settings of an Archiver. Requires: all numbers are positive.
struct ArchiverOptions {
  Duration retention = Duration::Seconds(7 * 24 * 3600);
  Duration full_interval = Duration::Seconds(6 * 3600);
  // A full backup is due early after this many entries, or after as many entries as the state has rows if that is more.
  // This bounds the duration of a restore.
  std::uint64_t full_after_entries = 10'000'000;
  Duration upload_interval = Duration::Seconds(2);  // the time between uploads of applied entries
  // The time between listings of the bucket. A follower learns from a listing which entries it may purge, and a leader
  // checks its chain.
  Duration listing_interval = Duration::Seconds(15);
  // The size limit of a log object before compression. An object with a single entry may be larger.
  std::size_t log_object_bytes = std::size_t{8} << 20U;
  std::size_t full_step_bytes = std::size_t{1} << 20U;  // the bytes of a full backup that one job uploads
  std::size_t delete_step_objects = 256;                // the objects of one history that one retention job deletes
  std::size_t merge_objects = 256;                      // the number of recent log objects that are merged into one
};

}  // namespace metasrv::archive
