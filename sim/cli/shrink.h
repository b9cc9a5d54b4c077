#pragma once

#include <cstdint>
#include <string>

#include "sim/cli/saved_run.h"

namespace metasrv::sim {

struct ShrinkResult {
  std::string property;  // that the situation breaks; empty: it passes, there is nothing to shrink
  SavedRun smallest;     // that still breaks it
  std::uint64_t runs = 0;
};

// Makes a failing run simpler, and keeps what still breaks the same property: first it takes faults, clients, request
// kinds, nodes and time away, one named option after the other; then single strikes of faults, lost messages and
// whatever else came true by chance. Every run is a process of its own.
[[nodiscard]] ShrinkResult Shrink(const SavedRun& situation, const std::string& mutant);

// The first step of Shrink alone: returns the names of the faults without which the run does not break its property.
[[nodiscard]] std::string FaultsThatRemain(const SavedRun& situation, const std::string& mutant);
// The names of the faults that are on in `situation`, or "none".
[[nodiscard]] std::string FaultsOf(const SavedRun& situation);

}  // namespace metasrv::sim
