#pragma once

#include <cstdint>

#include "net/server_session.h"
#include "server/api/limits.h"
#include "sim/base/options.h"

namespace metasrv::sim {

// The header in which a simulated client names its operation.
inline constexpr const char* kOperationHeader = "x-operation";

// The logins of runs that configure authentication. Other runs admit the writer with any password.
inline constexpr const char* kWriter = "root";
inline constexpr const char* kReader = "reader";
inline constexpr const char* kPassword = "pass:word";

// Scaled-down limits for one client connection: concurrent calls, and calls that are cancelled in a row.
inline constexpr std::uint32_t kApiStreamsMax = 100;
inline constexpr std::size_t kApiResetsMax = 1000;
inline constexpr std::size_t kApiFramesMax = 1000;  // frames that the client leaves unread

inline constexpr std::size_t kApiWatchesMax = 8;  // per connection; no regular client opens more at a time

// Returns request limits that are just above what the workload needs.
[[nodiscard]] server::RequestLimits ApiRequestLimits(const RunOptions& options);
[[nodiscard]] std::size_t ApiMessageBytesMax(const RunOptions& options);

// Returns `options` with a stream window of `bytes` and a matching connection window. If `bytes` is 0, returns them
// unchanged.
template <class Options = net::ServerOptions>
[[nodiscard]] Options WithWindow(Options options, std::uint64_t bytes) {
  constexpr std::uint32_t kInitialWindow = 65535;
  if (bytes == 0) return options;
  options.stream_window = static_cast<std::uint32_t>(bytes);
  options.connection_window = kInitialWindow + 4 * options.stream_window;
  return options;
}

// Returns the address of the client port of the machine `id`.
[[nodiscard]] Endpoint ApiEndpointOf(NodeId id);

}  // namespace metasrv::sim
