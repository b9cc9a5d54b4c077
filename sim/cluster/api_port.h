#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/sim/sim_aside.h"
#include "io/sim/sim_machine.h"
#include "io/sim/sim_streams.h"
#include "net/intake.h"
#include "net/methods.h"
#include "net/server_session.h"
#include "node/node.h"
#include "rpc/port.h"
#include "server/access/gate.h"
#include "server/api/context.h"
#include "server/api/meta_api.h"
#include "sim/checkers/expected_backup.h"
#include "sim/world/options.h"

namespace metasrv::sim {

struct Branch;
class Histories;

// The header in which a simulated client names its operation.
inline constexpr const char* kOperationHeader = "x-operation";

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

// The client port of one life of a node: production's sessions, calls and limits over simulated connections.
class ApiPort {
 public:
  // Everything borrowed outlives the port.
  ApiPort(io::World& world, io::SimStreams& streams, io::SimMachine& machine, node::Node& node, io::Aside& apply_thread,
          const RunOptions& options, Histories& histories, ApiLedger& ledger, Verdict& verdict);
  ~ApiPort();
  ApiPort(const ApiPort&) = delete;
  ApiPort& operator=(const ApiPort&) = delete;

  // Asks the clients to go, as a process that is told to end does. `done` runs when all have gone, or after a while.
  void SayGoodbye(std::function<void()> done);
  // Ends all connections. What the node still has to say to them finds nobody; this must outlive it.
  void Close() { port_.reset(); }
  // The raft port shares it.
  [[nodiscard]] const server::ApiContext& context() const { return context_; }

 private:
  class Observer;

  // Runs `note` with the operation and the request of each call of `method`, right before the node serves it.
  void Before(const char* method, std::function<void(std::uint64_t operation, std::string_view request)> note);
  void NoteExports(Histories& histories, ApiLedger& ledger);
  void NoteStatusCalls(ApiLedger& ledger);

  io::World& world_;
  const NodeId machine_;
  Verdict& verdict_;
  server::access::GateObserver no_audit_;
  server::access::Gate gate_;
  const std::unique_ptr<Observer> observer_;
  io::SimAside lists_;
  io::SimAside exports_;
  const std::unique_ptr<io::Aside> paced_exports_;
  const server::ApiContext context_;
  server::MetaApi api_;
  net::Methods methods_;
  const net::ServerOptions limits_;
  net::Intake intake_;
  rpc::Connections connections_;
  std::unique_ptr<rpc::Port> port_;
};

}  // namespace metasrv::sim
