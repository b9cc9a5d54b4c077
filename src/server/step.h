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

// Returns the step that follows `step` unless a signal or a failure intervenes. kEnd follows itself.
[[nodiscard]] constexpr Step StepAfter(Step step) {
  switch (step) {
    case Step::kOpenAdminPort: return Step::kOpenStores;
    case Step::kOpenStores: return Step::kRecover;
    case Step::kRecover: return Step::kStartNode;
    case Step::kStartNode: return Step::kBootstrap;
    case Step::kBootstrap: return Step::kOpenClientPort;
    case Step::kOpenClientPort: return Step::kRegister;
    case Step::kRegister: return Step::kServe;
    case Step::kServe: return Step::kTransferLeadership;
    case Step::kTransferLeadership: return Step::kCloseClientPort;
    case Step::kCloseClientPort: return Step::kDrainArchive;
    case Step::kDrainArchive: return Step::kStopNode;
    case Step::kStopNode: return Step::kReplaceDirectory;
    case Step::kReplaceDirectory: return Step::kCloseRaftPorts;
    case Step::kCloseRaftPorts: return Step::kCloseAdminPorts;
    case Step::kCloseAdminPorts:
    case Step::kEnd: return Step::kEnd;
  }
  return Step::kEnd;
}

// Returns whether `step` is part of the stop, which includes kEnd.
[[nodiscard]] constexpr bool IsStopStep(Step step) {
  switch (step) {
    case Step::kOpenAdminPort:
    case Step::kOpenStores:
    case Step::kRecover:
    case Step::kStartNode:
    case Step::kBootstrap:
    case Step::kOpenClientPort:
    case Step::kRegister:
    case Step::kServe: return false;
    case Step::kTransferLeadership:
    case Step::kCloseClientPort:
    case Step::kDrainArchive:
    case Step::kStopNode:
    case Step::kReplaceDirectory:
    case Step::kCloseRaftPorts:
    case Step::kCloseAdminPorts:
    case Step::kEnd: return true;
  }
  return true;
}

[[nodiscard]] constexpr bool IsStartStep(Step step) { return step != Step::kServe && !IsStopStep(step); }

}  // namespace metasrv::server
