#pragma once

#include <chrono>
#include <cstdint>

namespace metasrv::loadgen {

using SteadyTime = std::chrono::steady_clock::time_point;

// The start times of a paced load. They are evenly spaced and assigned to the workers round-robin. Latency counts from
// the scheduled time, so that a server stall is charged to every operation that it delays (no coordinated omission).
struct Schedule {
  SteadyTime start;
  std::uint64_t rate = 1;  // operations per second of all workers together
  std::uint64_t workers = 1;

  // Returns the start time of operation `number` (from 0) of worker `worker` (from 1).
  [[nodiscard]] SteadyTime Due(std::uint64_t worker, std::uint64_t number) const {
    const std::chrono::duration<double> offset(static_cast<double>(number * workers + worker - 1) /
                                               static_cast<double>(rate));
    return start + std::chrono::round<std::chrono::nanoseconds>(offset);
  }
};

}  // namespace metasrv::loadgen
