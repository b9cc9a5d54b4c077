#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "bench/histogram.h"
#include "bursts.h"
#include "operations.h"
#include "options.h"

namespace metasrv::bench {

struct OperationFigures {
  // From the scheduled time. An operation that failed or was never sent counts with the time that it had waited.
  Histogram latency;
  Duration longest_pause;  // while an operation of this kind was due and none ended
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;
  std::uint64_t unsent = 0;  // the server was too far behind until the phase ended
};

// Without the warm-up.
struct PhaseFigures {
  std::array<OperationFigures, kOperationCount> operations;
  Duration length;
  Duration servers_cpu;
  Duration client_cpu;
  std::uint64_t watch_events = 0;
  std::string first_error;
  BurstFigures bursts;
};

// Runs the mix as an open loop with Poisson arrivals, beside the bursts of the phase.
[[nodiscard]] PhaseFigures RunPhase(const PhaseOptions& options);

// Writes the state.
[[nodiscard]] TaskOutcome Fill(const PhaseOptions& options);

}  // namespace metasrv::bench
