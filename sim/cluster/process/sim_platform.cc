#include "sim/cluster/process/sim_platform.h"

#include <utility>

#include "sim/checkers/invariants/node_view.h"
#include "sim/cluster/admin_client.h"

namespace metasrv::sim {
namespace {

using server::PortName;

constexpr io::DrawKind kSeed("node.seed");
constexpr io::DrawKind kStartupWait("startup.wait");
constexpr std::uint64_t kStartupWaitMicrosMax = 1000;

// A turn may apply entries within the loop's budget, adopt a batch from the apply thread, and answer the reads of all
// clients. A batch also writes a few rows of its own, which the budget counts as one.
WorkCosts CostsOf(const RunOptions& options) {
  constexpr std::uint64_t kRowsOfBatch = 8;
  constexpr std::uint64_t kReadsPerClient = 2;
  const std::uint64_t read_rows = options.api == 0 ? 0 : options.api_room_bytes / 256 + 4;
  return {
      Duration::Micros(static_cast<std::int64_t>(options.row_cost_us)), static_cast<std::uint32_t>(options.cold_ppm),
      kRowsOfBatch * (options.loop_rows + 4) + 2 * options.batch_rows + kReadsPerClient * options.clients * read_rows};
}

// So few that they run out. The connections of the peers count too.
std::size_t ClientConnectionsMax(const RunOptions& options) {
  constexpr std::size_t kForClients = 6;
  return kForClients + (options.peer_streams != 0 ? options.nodes - 1 : 0);
}

server::GrpcPortOptions ClientPortOf(const RunOptions& options) {
  constexpr std::size_t kFewCalls = 10;
  const std::size_t bytes = options.api_memory_bytes;
  return {WithWindow({.message_bytes_max = ApiMessageBytesMax(options),
                      .streams_max = kApiStreamsMax,
                      .answers_bytes_max = options.api_answers_bytes,
                      .room_bytes = options.api_room_bytes,
                      .resets_max = kApiResetsMax,
                      .frames_max = kApiFramesMax},
                     options.api_window_bytes),
          bytes != 0 ? bytes : 4 * ApiMessageBytesMax(options),
          bytes != 0 ? net::PortLimits{bytes, bytes, kFewCalls} : net::PortLimits()};
}

}  // namespace

server::ServerOptions ServerOptionsOf(const RunOptions& options, node::NodeOptions node) {
  server::ServerOptions server{
      .node = std::move(node),
      .peers = {.queue_bytes_max = options.peer_queue_bytes, .calls_max = options.peer_calls_max},
      .raft_port = {WithWindow({}, options.peer_window_bytes)},
      .client_port = ClientPortOf(options),
      .client_limits = {ApiRequestLimits(options), kApiWatchesMax},
      .batch_bytes = options.api_room_bytes};
  if (options.archive != 0) server.archive = {"sim://bucket", ArchiverOptionsOf(options)};
  if (options.peer_secret != 0) {
    server.peers.secret = kRaftSecret;
    server.gate = {.setup = {.demands_secret = true}, .own_secret = kRaftSecret};
  }
  return server;
}

void SimPlatform::StartupLane::Run(io::Task work, io::Task then) {
  const auto micros =
      static_cast<std::int64_t>(world_.draws().Between(kStartupWait, owner_.node, 1, kStartupWaitMicrosMax));
  world_.At(world_.now() + Duration::Micros(micros), owner_, io::EventKind::kTask, 0,
            [this, work = std::move(work), then = std::move(then)]() mutable {
              world_.OffLoop(work);
              then();
            });
}

SimPlatform::SimPlatform(const Context& context, std::function<const node::Node&()> node)
    : context_(context),
      startup_(world(), actor()),
      client_port_(context.checkers, context.machine.node(), ClientPortOf(context.options),
                   ClientConnectionsMax(context.options), std::move(node)) {
  if (context.options.peer_streams != 0) connections_.emplace(context.peers, context.machine);
}

io::Aside& SimPlatform::lane(server::Lane lane) {
  if (lane == server::Lane::kStartup) return startup_;
  return lanes_.try_emplace(lane, world(), actor()).first->second;
}

std::uint64_t SimPlatform::RandomSeed() { return world().draws().Between(kSeed, actor().node, 0, INT64_MAX); }

SimPlatform::Result<server::Stores> SimPlatform::OpenStores(server::StoreEvents events) {
  Storage& storage = context_.storage;
  if (!storage.Open(std::move(events.on_durable))) return std::unexpected("the data directory cannot be opened");
  state_.emplace(storage.state(), context_.machine.node(), CostsOf(context_.options), world(),
                 context_.checkers.verdict);
  return server::Stores{storage.directory(), storage.log(), *state_, [] {}};
}

SimPlatform::Result<server::Dialers> SimPlatform::MakeDialers() {
  return connections_ ? server::Dialers{{&*connections_}} : server::Dialers();
}

SimPlatform::Result<server::BoundPort> SimPlatform::Bind(PortName port) {
  const NodeId machine = context_.machine.node();
  if (port == PortName::kRaft && connections_) return server::BoundPort{connections_->Listen()};
  if (port == PortName::kAdmin)
    return server::BoundPort{context_.admin_streams.Listen(AdminEndpointOf(machine), actor())};
  if (port != PortName::kClient) return server::BoundPort();
  return server::BoundPort{context_.client_streams.Listen(ApiEndpointOf(machine), actor()),
                           ClientConnectionsMax(context_.options)};
}

io::Transport& SimPlatform::Observe(rpc::PeerTransport& transport) {
  if (connections_) transport_.emplace(context_.peers, context_.machine, *connections_, transport);
  return this->transport();
}

io::Transport& SimPlatform::transport() {
  if (transport_) return *transport_;
  return context_.machine.transport();
}

void SimPlatform::OnTransportStopping() {
  if (transport_) transport_->OnStopping();
}

std::unique_ptr<server::PortObserver> SimPlatform::Observe(PortName port, net::Methods& methods,
                                                           const net::Intake& intake) {
  methods.KeepHeader(kOperationHeader);
  if (port == PortName::kClient) return client_port_.Observe(methods, intake);
  auto& deliver = methods.all().at("/metasrv.pb.PeerService/Deliver").open;
  deliver = [this, open = deliver](const net::Method::CallRef& call) {
    connections_->OnStreamOpened();
    open(call);
  };
  return std::make_unique<CheckedPort>("the raft port of " + Name(context_.machine.node()), intake,
                                       context_.checkers.verdict, CheckedPort::Hooks());
}

}  // namespace metasrv::sim
