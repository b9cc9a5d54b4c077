#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/server_session.h"
#include "server/api/limits.h"
#include "sim/checkers/expected_backup.h"
#include "sim/world/options.h"

namespace metasrv::sim {

struct Branch;
class Histories;

// The header in which a simulated client names its operation.
inline constexpr const char* kOperationHeader = "x-operation";

// The logins of runs that have some. Without logins the writer is admitted with any password.
inline constexpr const char* kWriter = "root";
inline constexpr const char* kReader = "reader";
inline constexpr const char* kPassword = "pass:word";

// What nodes answered calls from, by the operation. Clients are not told; judges need it.
struct ApiLedger {
  struct View {
    LogIndex applied_end;
    WallMillis now;
    std::optional<LogId> last_applied;
    bool is_trusted = false;
    Branch* branch = nullptr;
  };
  struct Export {
    ExpectedBackup expected;
    Branch* branch = nullptr;
  };
  struct ExportCall {
    LogIndex acknowledged_end;  // when the call arrived
    const Branch* branch = nullptr;
  };
  // An operation number for a call that the oracle does not follow. It is unique in the cluster.
  [[nodiscard]] std::uint64_t NewOperation() { return ++last_operation; }

  std::uint64_t last_operation = std::uint64_t{1} << 32U;  // above the oracle's tokens
  std::map<std::uint64_t, LogId> entries;                  // of the writes, as their nodes name them
  std::map<std::uint64_t, View> reads;
  std::map<std::uint64_t, ExportCall> export_calls;
  std::map<std::uint64_t, Export> exports;  // not of states that are known to be corrupt
  std::map<std::uint64_t, std::vector<std::string>> status_answers;
  std::map<std::uint64_t, LogIndex> watches;  // where they began
};

// What one client may do, in small: calls at a time, and calls that it cancels one after the other.
inline constexpr std::uint32_t kApiStreamsMax = 100;
inline constexpr std::size_t kApiResetsMax = 1000;
inline constexpr std::size_t kApiFramesMax = 1000;  // that it does not read

inline constexpr std::size_t kApiWatchesMax = 8;  // on one connection; no client has more at a time

// Limits of a request, just above what the workload asks for.
[[nodiscard]] server::RequestLimits ApiRequestLimits(const RunOptions& options);
[[nodiscard]] std::size_t ApiMessageBytesMax(const RunOptions& options);

// `options` with a stream window of `bytes`, and a connection window to match; unchanged with 0.
template <class Options = net::ServerOptions>
[[nodiscard]] Options WithWindow(Options options, std::uint64_t bytes) {
  constexpr std::uint32_t kInitialWindow = 65535;
  if (bytes == 0) return options;
  options.stream_window = static_cast<std::uint32_t>(bytes);
  options.connection_window = kInitialWindow + 4 * options.stream_window;
  return options;
}

// Where clients reach the node.
[[nodiscard]] Endpoint ApiEndpointOf(NodeId id);

}  // namespace metasrv::sim
