#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/server_session.h"
#include "server/api/limits.h"
#include "sim/base/options.h"
#include "sim/checkers/backups/expected_backup.h"

namespace metasrv::sim {

struct Branch;
class Histories;

// The header in which a simulated client names its operation.
inline constexpr const char* kOperationHeader = "x-operation";

// The logins of runs that configure authentication. Other runs admit the writer with any password.
inline constexpr const char* kWriter = "root";
inline constexpr const char* kReader = "reader";
inline constexpr const char* kPassword = "pass:word";

// Records, by operation number, the state from which a node answered each call. The API does not reveal that state to
// clients, but the checkers need it to verify the answers.
struct ApiLedger {
  // The state from which a read was served.
  struct View {
    LogIndex applied_end;
    WallMillis now;
    std::optional<LogId> last_applied;
    bool is_trusted = false;  // false if the node's state is known to be corrupt
    Branch* branch = nullptr;
  };
  struct Export {
    ExpectedBackup expected;
    Branch* branch = nullptr;
  };
  struct ExportCall {
    LogIndex acknowledged_end;  // the end of the acknowledged log entries when the call arrived
    const Branch* branch = nullptr;
  };
  // Returns a cluster-wide unique operation number for a call that the oracle does not track.
  [[nodiscard]] std::uint64_t NewOperation() { return ++last_operation; }

  std::uint64_t last_operation = std::uint64_t{1} << 32U;  // above the oracle's tokens
  std::map<std::uint64_t, LogId> entries;                  // the log entry of each write, as its node reported it
  std::map<std::uint64_t, View> reads;
  std::map<std::uint64_t, ExportCall> export_calls;
  std::map<std::uint64_t, Export> exports;  // omits exports of a state that is known to be corrupt
  std::map<std::uint64_t, std::vector<std::string>> status_answers;  // the expected messages of status calls
  std::map<std::uint64_t, LogIndex> watches;                         // the log index at which each watch began
};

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
