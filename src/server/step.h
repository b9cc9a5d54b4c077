#pragma once

#include <cstdint>

namespace metasrv::server {

// The life of a Server, in order. A signal or a failure skips the rest of the start.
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
  kReplaceDirectory,  // takes effect at the next kOpenStores
  kCloseRaftPorts,
  kCloseAdminPorts,
  kEnd,
};

}  // namespace metasrv::server
