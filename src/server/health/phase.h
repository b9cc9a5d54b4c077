#pragma once

#include <cstdint>

namespace metasrv::server {

// What the process is doing, as probes are told. Only kServing is ready.
enum class Phase : std::uint8_t {
  kOpening,
  kConvertingUpstreamData,
  kConvertingLog,
  kRecovering,
  kJoining,
  kServing,
  kDiscarding,
  kStopping,
};

}  // namespace metasrv::server
