#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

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
  std::map<std::uint64_t, View> reads;
  std::map<std::uint64_t, LogIndex> watches;  // where they began
};

// What one client may do, in small: calls at a time, and calls that it cancels one after the other.
inline constexpr std::uint32_t kApiStreamsMax = 100;
inline constexpr std::size_t kApiResetsMax = 1000;
inline constexpr std::size_t kApiFramesMax = 1000;  // that it does not read

// Where clients reach the node.
[[nodiscard]] Endpoint ApiEndpointOf(NodeId id);

// The client port of one life of a node: production's sessions, calls and limits over simulated connections.
class ApiPort {
 public:
  // Everything borrowed outlives the port.
  ApiPort(io::World& world, io::SimStreams& streams, io::SimMachine& machine, node::Node& node, io::Aside& apply_thread,
          const RunOptions& options, Histories& histories, ApiLedger& ledger);
  ~ApiPort();
  ApiPort(const ApiPort&) = delete;
  ApiPort& operator=(const ApiPort&) = delete;

  // Asks the clients to go, as a process that is told to end does. `done` runs when all have gone, or after a while.
  void SayGoodbye(std::function<void()> done);
  // Ends all connections. What the node still has to say to them finds nobody; this must outlive it.
  void Close() { port_.reset(); }

 private:
  class Observer;

  server::access::GateObserver no_audit_;
  server::access::Gate gate_;
  const std::unique_ptr<Observer> observer_;
  io::SimAside lists_;
  io::SimAside exports_;
  const server::ApiContext context_;
  server::MetaApi api_;
  net::Methods methods_;
  const net::ServerOptions limits_;
  net::Intake intake_;
  rpc::Connections connections_;
  std::unique_ptr<rpc::Port> port_;
};

}  // namespace metasrv::sim
