#pragma once

#include <cstdint>

namespace metasrv::server {

// The steps of a Server from start to stop, in order. A signal or a failure skips the remaining steps of the start.
enum class Step : std::uint8_t {
  // The start (config-and-cli.md §5.1)
  kOpenAdminPort,
  kOpenStores,
  kRecover,
  kStartNode,
  kBootstrap,
  kOpenClientPort,
  kRegister,
  kServe,
  // The stop (§6.11)
  kTransferLeadership,
  kCloseClientPort,
  kDrainArchive,
  kStopNode,
  kReplaceDirectory,  // the replacement takes effect at the next kOpenStores
  kCloseRaftPorts,
  kCloseAdminPorts,
  kEnd,
};

// Returns whether `step` is part of the stop, which includes kEnd.
[[nodiscard]] constexpr bool IsStopStep(Step step) { return step > Step::kServe; }
[[nodiscard]] constexpr bool IsStartStep(Step step) { return step < Step::kServe; }

}  // namespace metasrv::server
