#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "bursts.h"
#include "loadgen/histogram.h"
#include "operations.h"
#include "options.h"

namespace metasrv::loadgen {

struct OperationResults {
  // Latency counts from the scheduled time. An operation that failed or was never sent is recorded with the time that
  // it had waited.
  Histogram latency;
  Duration longest_pause;  // the longest time in which operations of this kind were pending and none ended
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;
  std::uint64_t unsent = 0;  // operations that were never sent, because the server was too far behind
};

// The results of one phase, excluding its warm-up.
struct PhaseResults {
  std::array<OperationResults, kOperationCount> operations;
  Duration length;
  Duration servers_cpu;
  Duration client_cpu;
  std::uint64_t watch_events = 0;
  std::string first_error;
  BurstResults bursts;
};

// Runs the operation mix as an open loop with Poisson arrivals, concurrently with the bursts of the phase.
[[nodiscard]] PhaseResults RunPhase(const PhaseOptions& options);

// Writes the initial records, which `options.state` describes, to the server.
[[nodiscard]] TaskOutcome Fill(const PhaseOptions& options);

}  // namespace metasrv::loadgen
