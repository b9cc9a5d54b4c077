#pragma once

#include <cstddef>

namespace metasrv::server {

// The internal limits of this layer. Only the simulator changes them (sim/base/knobs.cc).
struct Knobs {
  // A member that lags by more entries gets the finding `far_behind`. The value exceeds the number of entries that are
  // in flight to a healthy member.
  std::size_t far_behind_entries = 5000;
  // The number of hosts for which the audit trail keeps a separate rate limit on log lines.
  std::size_t audited_hosts_max = 100;
  // The number of data points in each chart of the cluster page.
  std::size_t history_steps_max = 150;
  // top::Sampler halves its sampling rate after this many samples within one second.
  std::size_t top_sample_step = 1000;
  // The number of slowest calls that the `top` statistics keep.
  std::size_t top_slowest_max = 20;
};
inline constinit Knobs knobs;

}  // namespace metasrv::server
