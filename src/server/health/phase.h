#pragma once

#include <cstdint>

namespace metasrv::server {

// What the process is doing, as reported to health probes. The process is ready only in kServing.
enum class Phase : std::uint8_t {
  kOpening,
  kConvertingUpstreamData,
  kConvertingLog,
  kRecovering,
  kJoining,
  kServing,
  kDiscarding,  // discarding an empty cluster, to join the cluster that lists this node
  kStopping,
};

// Returns whether the server has not served yet, and has not begun to stop.
[[nodiscard]] constexpr bool IsStartPhase(Phase phase) {
  switch (phase) {
    case Phase::kOpening:
    case Phase::kConvertingUpstreamData:
    case Phase::kConvertingLog:
    case Phase::kRecovering:
    case Phase::kJoining: return true;
    case Phase::kServing:
    case Phase::kDiscarding:
    case Phase::kStopping: return false;
  }
  return false;
}

}  // namespace metasrv::server
