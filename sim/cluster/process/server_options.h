#pragma once

#include <cstddef>
#include <cstdint>

#include "server/options.h"
#include "sim/world/options.h"

namespace metasrv::sim {

inline constexpr std::size_t kCopiesMax = 8;  // of directories, in one run

// How far a node is in docs/SECURITY.md, "Closing a cluster that runs".
enum class Secrecy : std::uint8_t { kNone, kSendsSecret, kDemandsSecret };

// What the seed makes of the options of a server whose node has `node`.
[[nodiscard]] server::ServerOptions ServerOptionsOf(const RunOptions& options, node::NodeOptions node, Secrecy secrecy,
                                                    server::IfEmpty if_empty);

[[nodiscard]] server::GrpcPortOptions ClientPortOf(const RunOptions& options);
[[nodiscard]] std::size_t ClientConnectionsMax(const RunOptions& options);

}  // namespace metasrv::sim
