#pragma once

#include <cstddef>
#include <cstdint>

#include "server/options.h"
#include "sim/base/options.h"

namespace metasrv::sim {

inline constexpr std::size_t kCopiesMax = 8;  // the most directory copies that one run makes

// A node's stage in rolling out the raft secret (docs/SECURITY.md, "Closing a cluster that runs").
enum class Secrecy : std::uint8_t { kNone, kSendsSecret, kDemandsSecret };

// Derives a server's options from the options of the run. `node` becomes their node part.
[[nodiscard]] server::ServerOptions ServerOptionsOf(const RunOptions& options, node::NodeOptions node, Secrecy secrecy,
                                                    server::IfEmpty if_empty);

[[nodiscard]] server::GrpcPortOptions ClientPortOf(const RunOptions& options);
[[nodiscard]] std::size_t ClientConnectionsMax(const RunOptions& options);
// These two are as small as the limit of connections, so that new clients get their turn within a run.
inline constexpr Duration kWorkingClientIdleMax = Duration::Millis(200);
inline constexpr std::size_t kClientReserve = 1;

}  // namespace metasrv::sim
