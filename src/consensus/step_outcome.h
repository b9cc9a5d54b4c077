#pragma once

#include "common/time.h"
#include "consensus/output.h"

namespace metasrv {

// Collects the results of the current Raft step, which are returned only when the step ends. Everything that the step
// stores is one atomic write, and messages that make a promise wait for that write (output.h).
struct StepOutcome {
  Instant now;
  Output out;
  Persist write;
  bool has_write = false;

  // Returns the step's write for the caller to add to, and notes that the step has one.
  [[nodiscard]] Persist& Write() {
    has_write = true;
    return write;
  }
};

}  // namespace metasrv
