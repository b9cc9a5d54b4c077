#include "sim/cluster/process/sim_platform.h"

#include <utility>

#include "sim/cluster/admin_client.h"
#include "sim/cluster/api_port.h"
#include "sim/cluster/process/server_options.h"

namespace metasrv::sim {
namespace {

using server::PortName;

constexpr io::DrawKind kSeed("node.seed");
constexpr io::DrawKind kStartupWait("startup.wait");
constexpr std::uint64_t kStartupWaitMicrosMax = 1000;

// Computes the cost of a row, and how many rows one turn of the loop may touch. A turn may apply entries within the
// loop's budget, adopt a batch from the apply thread, and answer the reads of all clients. A batch also writes a few
// rows of its own, which the budget counts as one.
WorkCosts CostsOf(const RunOptions& options) {
  constexpr std::uint64_t kRowsOfBatch = 8;
  constexpr std::uint64_t kReadsPerClient = 2;
  const std::uint64_t read_rows = options.api_room_bytes / 256 + 4;
  return {Duration::Micros(static_cast<std::int64_t>(options.row_cost_us)),
          kRowsOfBatch * (options.loop_rows + 4) + 2 * options.batch_rows +
              kReadsPerClient * (options.clients + options.databend_clients) * read_rows,
          read_rows};
}

// A dialer that never connects. It simulates TLS towards a plaintext port.
class FailingDialer final : public io::Dialer {
 public:
  FailingDialer(io::SimStreams& streams, io::Actor owner) : streams_(streams), owner_(owner) {}
  std::unique_ptr<io::Stream> Dial(const Endpoint& to) override {
    return streams_.DialWithFailingHandshake(to, owner_);
  }

 private:
  io::SimStreams& streams_;
  const io::Actor owner_;
};

}  // namespace

void SimPlatform::LogTap::Write(server::LogLevel /*level*/, std::string_view message, Where /*where*/) {
  context_.observers.Notify(&ClusterObserver::OnLogLine, context_.machine.node(), message, false);
}

void SimPlatform::LogTap::WriteAudit(server::LogLevel /*level*/, std::string_view message, Where /*where*/) {
  context_.observers.Notify(&ClusterObserver::OnLogLine, context_.machine.node(), message, true);
}

void SimPlatform::StartupLane::Run(io::Closure work, io::Closure then) {
  const auto micros =
      static_cast<std::int64_t>(world_.draws().Between(kStartupWait, owner_.node, 1, kStartupWaitMicrosMax));
  world_.At(world_.now() + Duration::Micros(micros), owner_, io::EventKind::kTask, 0,
            [this, work = std::move(work), then = std::move(then)]() mutable {
              world_.OffLoop(work);
              then();
            });
}

SimPlatform::SimPlatform(const Context& context)
    : context_(context),
      log_(context_),
      startup_(world(), actor()),
      client_port_(context.world, context.observers, context.machine, [this] { state_->OnReadServed(); }) {
  if (context.options.peer_streams != 0) connections_.emplace(context.peers, context.machine);
}

io::Executor& SimPlatform::lane(server::Lane lane) {
  if (lane == server::Lane::kStartup) return startup_;
  return lanes_.try_emplace(lane, world(), actor(), std::bind_front(context_.on_job, lane)).first->second;
}

std::span<const io::SimExecutor::SlowJob> SimPlatform::SlowJobsOf(server::Lane lane) const {
  const auto found = lanes_.find(lane);
  return found == lanes_.end() ? std::span<const io::SimExecutor::SlowJob>() : found->second.slow_jobs();
}

// The seed includes the time, so that a process after a rollback does not repeat the random numbers of a process that
// ran before the rollback.
std::uint64_t SimPlatform::RandomSeed() {
  const auto micros = static_cast<std::uint64_t>(world().now().micros());
  return MixHash(world().draws().Between(kSeed, actor().node, 0, INT64_MAX), micros);
}

std::expected<server::Stores, server::StartError> SimPlatform::OpenStores(std::vector<Endpoint> join,
                                                                          server::StoreEvents events) {
  Storage& storage = context_.storage;
  if (!storage.Open(std::move(events.on_durable), context_.id, std::move(join)))
    return std::unexpected(server::StartError("the data directory cannot be opened", storage.refusal()));
  state_.emplace(storage.state(), context_.machine.node(), CostsOf(context_.options), world(), context_.verdict);
  return server::Stores{
      storage.directory(),      storage.log(), *state_, [] {}, storage.ToolBackend(context_.machine.disk().files()),
      storage.TakeIsConverted()};
}

SimPlatform::Result<server::Dialers> SimPlatform::MakeDialers() {
  if (!connections_) return server::Dialers();
  if (context_.options.peer_ways == 1) return server::Dialers{{&*connections_}};
  failing_dialer_ = std::make_unique<FailingDialer>(context_.peers.streams(), actor());
  return server::Dialers{{failing_dialer_.get(), &*connections_}};
}

SimPlatform::Result<server::BoundPort> SimPlatform::Bind(PortName port) {
  const NodeId machine = context_.machine.node();
  if (port == PortName::kRaft && connections_) return server::BoundPort{connections_->Listen()};
  if (port == PortName::kAdmin)
    return server::BoundPort{context_.admin_streams.Listen(AdminEndpointOf(machine), actor())};
  if (port != PortName::kClient) return server::BoundPort();
  return server::BoundPort{context_.client_streams.Listen(ApiEndpointOf(machine), actor()),
                           {ClientConnectionsMax(context_.options), kWorkingClientIdleMax, kClientReserve}};
}

io::Transport& SimPlatform::Observe(rpc::PeerTransport& transport) {
  if (connections_) transport_.emplace(context_.peers, context_.machine, transport);
  return this->transport();
}

io::Transport& SimPlatform::transport() {
  if (transport_) return *transport_;
  return context_.machine.transport();
}

std::unique_ptr<server::PortObserver> SimPlatform::Observe(PortName port, net::Methods& methods,
                                                           const net::Intake& intake) {
  methods.KeepHeader(kOperationHeader);
  if (port == PortName::kClient) return client_port_.Observe(methods, intake);
  auto& deliver = methods.all().at("/metasrv.pb.PeerService/Deliver").open;
  deliver = [this, open = deliver](const net::Method::CallRef& call) {
    if (!call->head().is_urgent())
      context_.peers.observers().Notify(&PeerObserver::OnStreamOpened, context_.machine.node());
    open(call);
  };
  return std::make_unique<PortTap>(context_.observers, context_.machine.node(), port, intake);
}

// Returns a fake profile whose text echoes the arguments.
SimPlatform::Result<std::unique_ptr<io::CpuProfile>> SimPlatform::BeginProfile(Duration duration, int frequency) {
  struct Profile final : io::CpuProfile {
    std::string Finish() override { return text; }
    std::string text;
  };
  auto profile = std::make_unique<Profile>();
  profile->text = std::to_string(duration.millis()) + " ms at " + std::to_string(frequency) + " Hz";
  return profile;
}

}  // namespace metasrv::sim
