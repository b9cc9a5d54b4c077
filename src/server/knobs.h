#pragma once

#include <cstddef>

namespace metasrv::server {

// The internal limits of this layer. Only the simulator changes them (sim/world/knobs.cc).
struct Knobs {
  // More than what is on its way to a member that keeps up.
  std::size_t far_behind_entries = 5000;
  // Hosts whose refusals the audit trail limits separately.
  std::size_t audited_hosts_max = 100;
  // Steps of the cluster page's charts.
  std::size_t history_steps_max = 150;
  // See top::Sampler.
  std::size_t top_sample_step = 1000;
  // Slow calls that `top` keeps.
  std::size_t top_slowest_max = 20;
};
inline constinit Knobs knobs;

}  // namespace metasrv::server
