#pragma once

#include <chrono>
#include <cstdint>

namespace metasrv::bench {

using SteadyTime = std::chrono::steady_clock::time_point;

// Evenly spaced start times, dealt to the workers in turn. Latency counts from the scheduled time, so that a stall of
// the server is charged to every operation that it delays (no coordinated omission).
struct Schedule {
  SteadyTime start;
  std::uint64_t rate = 1;  // operations per second of all workers together
  std::uint64_t workers = 1;

  // The start time of operation `number` (from 0) of worker `worker` (from 1).
  [[nodiscard]] SteadyTime Due(std::uint64_t worker, std::uint64_t number) const {
    const std::chrono::duration<double> offset(static_cast<double>(number * workers + worker - 1) /
                                               static_cast<double>(rate));
    return start + std::chrono::round<std::chrono::nanoseconds>(offset);
  }
};

}  // namespace metasrv::bench
