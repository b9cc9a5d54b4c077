#pragma once

#include <cstddef>
#include <cstdint>

#include "common/time.h"

namespace metasrv::archive {

// Requires: all numbers are positive.
struct ArchiverOptions {
  Duration retention = Duration::Seconds(7 * 24 * 3600);
  Duration full_interval = Duration::Seconds(6 * 3600);
  // A full backup is due earlier after this many entries, or as many as the state has rows if those are more. That
  // bounds the time of a restore.
  std::uint64_t full_after_entries = 10'000'000;
  Duration upload_interval = Duration::Seconds(2);  // of applied entries
  // Between listings. From them a follower learns which entries it may purge, and a leader checks its chain.
  Duration survey_interval = Duration::Seconds(15);
  std::size_t log_object_bytes = std::size_t{8} << 20U;  // before compression; a single entry may be larger
  std::size_t full_step_bytes = std::size_t{1} << 20U;   // of content, in one job of the thread
  std::size_t delete_step_objects = 256;
  std::size_t merge_objects = 256;  // recent log objects that become one
  bool allows_unencrypted = false;  // without a key, it may follow an encrypted history
};

}  // namespace metasrv::archive
