#include "server/server.h"

#include <array>
#include <functional>
#include <span>
#include <utility>

#include "common/remedy_action.h"
#include "common/result.h"
#include "io/await.h"
#include "io/snapshot_id.h"
#include "server/admin/diagnostics.h"
#include "server/admin/service.h"
#include "server/archive_service/predecessor.h"
#include "server/archive_service/service.h"
#include "server/health/health.h"
#include "server/metrics/telemetry.h"
#include "server/orchestration/size_enforcer.h"
#include "server/orchestration/stop_guard.h"
#include "server/ports/grpc_services.h"
#include "server/ports/ports.h"
#include "server/transport/peer_connections.h"

namespace metasrv::server {
namespace {

using Status = std::expected<void, StartError>;

// How long running calls may take once their port closes.
constexpr Duration kCallGrace = Duration::Seconds(1);
// Writes that still wait at this point of the grace are answered, because a closed connection tells a client nothing.
constexpr Duration kWriteGrace = kCallGrace * 3 / 4;
// The ports that open together with the node.
constexpr std::array kNodePorts = {PortName::kRaft, PortName::kRaftTls, PortName::kAdmin, PortName::kMetrics};

bool HasPeers(const node::NodeStatus& status) { return status.raft.membership.nodes.size() != 1; }

}  // namespace

class Server::Impl {
 public:
  Impl(ServerOptions options, Platform& platform, Events events);
  // The node answers its last requests after the members below it are destroyed. So health must stop using the archive
  // first, and a join that fails then must not begin a stop.
  ~Impl() {
    health_.DetachArchive();
    step_ = Step::kEnd;
  }

  void Stop();
  void ReplaceCredentials(AccessUpdate update);
  [[nodiscard]] node::Node* node() { return grpc_ ? node_.get() : nullptr; }
  [[nodiscard]] std::optional<ArchiveReport> archive() { return health_.Archive(); }
  [[nodiscard]] std::vector<Finding> findings() const { return health_.PolledFindings(); }

 private:
  io::Task<> RunStart();
  io::Task<> RunStop();
  io::Task<> Enter(Step step);
  [[nodiscard]] Phase PhaseAt(Step step) const;
  // Runs `work` in the startup lane. An error fails the server, which cancels the start.
  io::Task<> InBackground(std::function<Status()> work);
  void Fail(node::Exit exit);
  [[nodiscard]] bool HasFailedWith(ExitReason reason) const { return failure_ && failure_->reason == reason; }

  // The steps of the start
  [[nodiscard]] Status Bind(std::span<const PortName> ports);
  [[nodiscard]] Status OpenStores();
  [[nodiscard]] Status Recover();
  void Assemble();
  void StartNode();
  io::Task<> Bootstrap();
  void BeginJoin();

  // The steps of the stop
  io::Task<> CloseClientPort(bool is_graceful);
  io::Task<> ClosePorts(std::vector<PortName> names, Duration grace);
  io::Task<> StopNode();
  io::Task<> ReplaceDirectory();

  [[nodiscard]] io::EventLoop& loop() { return platform_.loop(); }
  [[nodiscard]] auto Sleep(Duration span) { return io::SleepUntil(loop(), platform_.clock().Now() + span); }
  [[nodiscard]] access::GateOptions GateOptions();
  [[nodiscard]] node::NodeOptions NodeOptions() const;
  [[nodiscard]] node::Environment NodeEnvironment();

  ServerOptions options_;  // only ReplaceCredentials changes them
  Platform& platform_;
  const Events events_;
  Step step_ = Step::kOpenAdminPort;
  bool is_signalled_ = false;
  std::optional<node::Exit> failure_;
  std::function<void()> on_joined_;
  // The lane in which the data directory is replaced. During a restore it is the lane of the restore's jobs, so that
  // the replacement runs after them: both use the same folder.
  Lane replacement_lane_ = Lane::kStartup;

  // Members are destroyed from the bottom up. Connections close before the node is destroyed, and the node then
  // completes its pending requests, whose callbacks use the members above it.
  Telemetry telemetry_{options_, platform_};
  access::Gate gate_{GateOptions(), platform_.clock(), telemetry_.audit()};
  Health health_{options_, platform_, telemetry_.metrics(), gate_};
  AdminService admin_{health_, gate_, platform_.clock()};
  std::optional<Stores> stores_;
  std::unique_ptr<PeerConnections> peers_;
  std::unique_ptr<GrpcServices> grpc_;  // while this is null, the startup lane may still write the adjacent members
  std::unique_ptr<node::Node> node_;
  std::unique_ptr<ArchiveService> archive_;  // null if the archive is off
  std::unique_ptr<PredecessorSearch> predecessor_;
  std::optional<SizeEnforcer> size_enforcer_;
  Ports ports_{platform_, telemetry_.refusals()};
  io::TaskOwner procedure_;  // the start, until a signal or a failure replaces it with the stop
};

Server::Impl::Impl(ServerOptions options, Platform& platform, Events events)
    : options_(std::move(options)), platform_(platform), events_(std::move(events)) {
  procedure_.Start(RunStart());
}

access::GateOptions Server::Impl::GateOptions() {
  access::GateOptions options = options_.gate;
  options.cluster = [this] { return node_->cluster().value(); };
  options.process_id = platform_.RandomSeed();
  return options;
}

void Server::Impl::ReplaceCredentials(AccessUpdate update) {
  gate_.Replace(std::move(update.logins), std::move(update.secrets), std::move(update.admin_tokens));
  options_.access.settings = std::move(update.settings);
  options_.config_dump = std::move(update.config_dump);
  platform_.log().Info("The logins, admin tokens and raft secrets were reloaded");
}

// --- The start and the stop

io::Task<> Server::Impl::RunStart() {
  co_await io::Yield(loop());  // the constructor must report no event

  // Health probes are answered during the start. A bind error is ignored until the second attempt in kStartNode, so
  // that a second process with the same configuration reports the locked data directory instead.
  co_await Enter(Step::kOpenAdminPort);
  co_await InBackground([this] {
    static_cast<void>(Bind(std::array{PortName::kAdmin}));
    return Status();
  });
  ports_.Accept(PortName::kAdmin, admin_.AdminSessions());

  co_await Enter(Step::kOpenStores);
  co_await InBackground([this] { return OpenStores(); });

  co_await Enter(Step::kRecover);
  co_await InBackground([this] { return Recover(); });
  Assemble();

  co_await Enter(Step::kStartNode);
  co_await InBackground([this] { return Bind(kNodePorts); });
  StartNode();

  // The client port stays closed until a bootstrap has ended, because scripts treat the open port as a sign of
  // readiness.
  co_await Enter(Step::kBootstrap);
  if (node_->MayBootstrap()) co_await Bootstrap();

  co_await Enter(Step::kOpenClientPort);
  co_await InBackground([this] { return Bind(std::array{PortName::kClient}); });
  ports_.Accept(PortName::kClient, grpc_->ClientSessions());

  co_await Enter(Step::kRegister);
  if (!node_->has_joined()) {
    co_await io::AwaitCallback(loop(), [this](auto done) {
      on_joined_ = done;
      BeginJoin();
    });
  }
  co_await Enter(Step::kServe);
}

// If the start has ended before the node was created, the stop only closes the ports.
io::Task<> Server::Impl::RunStop() {
  const bool is_graceful = !failure_ && node() != nullptr;
  if (is_graceful && step_ == Step::kServe && options_.stop_wait > Duration()) {
    health_.SetPhase(Phase::kStopping);
    co_await AwaitSafeStop(platform_, *node_, health_, options_.stop_wait);
  }

  // The node keeps serving during the leadership transfer, so that clients see no error.
  if (!failure_) co_await Enter(Step::kTransferLeadership);
  if (is_graceful) co_await io::AwaitCallback(loop(), [this](auto done) { node_->HandOver(done); });

  co_await Enter(Step::kCloseClientPort);
  co_await CloseClientPort(is_graceful);

  // The archive is drained after the client port has closed, because a single node accepts writes until then.
  co_await Enter(Step::kDrainArchive);
  if (is_graceful && archive_) co_await io::AwaitCallback(loop(), [this](auto done) { archive_->Drain(done); });

  co_await Enter(Step::kStopNode);
  if (node() != nullptr) co_await StopNode();

  co_await Enter(Step::kReplaceDirectory);
  if (failure_ && failure_->restarts() && failure_->reason != ExitReason::kReopen) co_await ReplaceDirectory();

  co_await Enter(Step::kCloseRaftPorts);
  co_await ClosePorts({PortName::kRaft, PortName::kRaftTls}, kCallGrace);

  // If `backup.if_empty` refuses the start, the server exits within moments and no peer learns why. In that case the
  // admin port stays open for a while, so that `wait-ready` can report the cause.
  co_await Enter(Step::kCloseAdminPorts);
  if (HasFailedWith(ExitReason::kArchiveHasData)) co_await Sleep(options_.refusal_notice);
  co_await ClosePorts({PortName::kAdmin, PortName::kMetrics}, Duration());
  co_await Enter(Step::kEnd);
}

// A step runs in a later closure of the loop, because the stop may begin inside the node.
io::Task<> Server::Impl::Enter(Step step) {
  step_ = step;
  health_.SetPhase(PhaseAt(step));
  if (IsStopStep(step)) health_.SetStop(pb::STOP_STOPPING);
  events_.on_step(step);
  co_await io::Yield(loop());
}

// Returns the phase that health probes see during `step`. The stores report the phases of a data conversion themselves.
Phase Server::Impl::PhaseAt(Step step) const {
  switch (step) {
    case Step::kOpenAdminPort: return Phase::kOpening;
    case Step::kOpenStores:
    case Step::kRecover:
    case Step::kStartNode: return Phase::kRecovering;
    case Step::kBootstrap:
    case Step::kOpenClientPort:
    case Step::kRegister: return Phase::kJoining;
    case Step::kServe: return Phase::kServing;
    case Step::kTransferLeadership:
    case Step::kCloseClientPort:
    case Step::kDrainArchive:
    case Step::kStopNode:
    case Step::kReplaceDirectory:
    case Step::kCloseRaftPorts:
    case Step::kCloseAdminPorts:
    case Step::kEnd: break;
  }
  return HasFailedWith(ExitReason::kDiscard) ? Phase::kDiscarding : Phase::kStopping;
}

io::Task<> Server::Impl::InBackground(std::function<Status()> work) {
  const Status status = co_await io::InBackground(platform_.lane(Lane::kStartup), std::move(work));
  if (!status) Fail({ExitReason::kStartFailed, status.error().text, status.error().kind, status.error().remedy});
}

void Server::Impl::Stop() {
  if (!IsStopStep(step_) && !std::exchange(is_signalled_, true)) procedure_.Start(RunStop());
}

void Server::Impl::Fail(node::Exit exit) {
  if (IsStopStep(step_)) return;
  // The node learns only that a write has failed, so the cause is taken from the state store.
  if (const auto cause = node() != nullptr ? stores_->directory.state().failure() : std::nullopt) {
    exit.text += ": " + cause->detail;
    exit.error = cause->kind;
  }
  const bool lacks_voters = exit.reason == ExitReason::kJoinFailed || exit.reason == ExitReason::kTimeout;
  using enum Remedy::Action;
  const Remedy::Action action = exit.remedy.action;
  if (lacks_voters && action != kFreeSpace && action != kReturnToAddress && action != kBackUpOrCorrectJoin) {
    exit.remedy = stores_->directory.RemedyWithoutVoters().value_or(exit.remedy);
  }
  // Stops the search, which must no longer change the restored data.
  if (exit.reason == ExitReason::kRestore) predecessor_.reset();
  if (exit.reason == ExitReason::kArchiveHasData)
    health_.SetRefusal(WithAdvice(exit.text, exit.remedy, options_.node.site));
  // The node knows only who is silent. The polls know why, such as that a member refuses this node's raft secret.
  for (const pb::Member& member : health_.poller().members()) {
    if (exit.remedy.action == Remedy::Action::kStartSilentVoters && !member.has_report())
      exit.text += ". Node " + std::to_string(member.id()) + ": " + member.silence();
  }
  events_.on_failure(failure_.emplace(std::move(exit)));
  procedure_.Start(RunStop());
}

// --- The steps of the start

Status Server::Impl::Bind(std::span<const PortName> ports) {
  RETURN_IF_ERROR(ports_.Bind(ports));
  return {};
}

Status Server::Impl::OpenStores() {
  const auto on_phase = [this](Phase phase) {
    platform_.loop().Post([this, phase] {
      if (step_ == Step::kOpenStores) health_.SetPhase(phase);
    });
  };
  const auto on_durable = [this] {
    stores_->directory.MarkSnapshot(io::SnapshotId(node_->status().snapshot, platform_.clock().WallNow()));
  };
  std::vector<Endpoint> join = options_.node.join;
  std::erase(join, options_.node.raft_advertise);
  ASSIGN_OR_RETURN(auto opened, platform_.OpenStores(std::move(join), {on_phase, on_durable}));
  stores_.emplace(std::move(opened));
  return {};
}

node::NodeOptions Server::Impl::NodeOptions() const {
  node::NodeOptions options = options_.node;
  options.repair = stores_->directory.repair();
  options.is_converted = stores_->is_converted;
  if (options.repair.rejoins) options.raft.id = stores_->directory.record().node.value();
  return options;
}

node::Environment Server::Impl::NodeEnvironment() {
  node::Environment environment{
      .clock = platform_.clock(),
      .loop = platform_.loop(),
      .transport = peers_->transport(),
      .log_store = stores_->log,
      .state_store = stores_->state,
      .trace = telemetry_.trace(),
      .aside = platform_.lane(Lane::kApply),
      .background = platform_.lane(Lane::kBackground),
      .short_reads = platform_.lane(Lane::kShortReads),
      .random_seed = platform_.RandomSeed(),
      .on_fatal = [this](const node::Exit& exit) { Fail(exit); },
      .report = [this](node::ReportDetail detail,
                       auto done) { RenderReport(admin_.context(), detail, std::move(done)); },
      .on_place =
          [this](node::Place place) {
            stores_->directory.RecordMembership(node_->id(), place.cluster, std::move(place.voters), place.is_committed,
                                                stores_->offline);
          },
      .on_verdict_ended = [this] { stores_->directory.EndVerdict(); },
      .file_work = [this](Duration span) { return platform_.RecentFileWork(span); }};
  if (!options_.archive || options_.archive->if_empty == IfEmpty::kStart) return environment;
  environment.read_archive = [this](PredecessorSearch::Report report) {
    replacement_lane_ = Lane::kArchiveFull;
    predecessor_ = std::make_unique<PredecessorSearch>(
        PredecessorSearch::Environment{options_, platform_, stores_->directory, stores_->offline, archive_->bucket()},
        std::move(report));
  };
  return environment;
}

Status Server::Impl::Recover() {
  ASSIGN_OR_RETURN(const auto dialers, platform_.MakeDialers());
  rpc::PeerTransportOptions peers = options_.peers;
  peers.add_credentials = std::bind_front(&access::Gate::AddPeerHeaders, &gate_);
  peers_ = std::make_unique<PeerConnections>(std::move(peers), platform_, dialers,
                                             [this]() -> const NodeTable& { return node_->nodes(); });
  platform_.log().Info(std::string("Starting MetaNode, is-single: ") + (options_.node.single ? "true" : "false"));
  auto created = node::Node::Create(NodeOptions(), NodeEnvironment());
  if (!created) return std::unexpected(StartError(created.error().detail, {}, created.error().kind));
  node_ = *std::move(created);
  if (!options_.refusal_with_peers.empty() && HasPeers(node_->status())) {
    return std::unexpected(options_.refusal_with_peers);
  }
  if (!options_.archive) return {};
  ASSIGN_OR_RETURN(const auto bucket, platform_.OpenBucket());
  archive_ = std::make_unique<ArchiveService>(options_, platform_, *node_, telemetry_.trace(), bucket);
  return {};
}

// Creates the gRPC services and connects the health reports to the recovered node.
void Server::Impl::Assemble() {
  grpc_ = std::make_unique<GrpcServices>(options_, platform_, *node_, gate_, telemetry_, *peers_, health_);
  health_.Attach(*node_, stores_->directory, archive_.get());
}

void Server::Impl::StartNode() {
  stores_->attach();
  health_.Start();
  admin_.Serve({options_, platform_, *node_, stores_->directory.state(), health_, telemetry_, *peers_, grpc_->top(),
                archive_.get()});
  ports_.Accept(PortName::kAdmin, admin_.AdminSessions());
  ports_.Accept(PortName::kMetrics, admin_.MetricSessions());
  ports_.Accept(PortName::kRaft, grpc_->RaftSessions());
  ports_.Accept(PortName::kRaftTls, grpc_->RaftSessions());
  grpc_->top().Start();
  peers_->Start();
  node_->Start();
  if (archive_) archive_->Start();
  if (options_.has_declared_size) size_enforcer_.emplace(platform_, *node_, health_);
}

io::Task<> Server::Impl::Bootstrap() {
  co_await io::AwaitCallback(loop(), [this](auto done) {
    node_->AfterBootstrap([this, done] {
      if (predecessor_) predecessor_->Abandon();
      done();
    });
    BeginJoin();
  });
}

// Joins the cluster and registers this node. A bootstrap begins this before the client port opens, and any other start
// afterwards.
void Server::Impl::BeginJoin() {
  if (node_->has_joined() || node_->is_joining()) return;
  node_->JoinAndRegister(events_.on_progress, [this](const std::expected<void, node::Exit>& result) {
    if (!result) return Fail(result.error());
    if (on_joined_) on_joined_();
  });
}

// --- The steps of the stop

// A client opens its next watch as soon as its last one ends, so the port stays open until the clients have moved to
// other nodes. The node keeps running after the port has closed, so that pending calls can complete.
io::Task<> Server::Impl::CloseClientPort(bool is_graceful) {
  node::Timer write_grace(loop());
  if (node() != nullptr) {
    node_->StopWatches();
    const bool can_move_clients = is_graceful && ports_.HasConnections(PortName::kClient) && HasPeers(node_->status());
    if (can_move_clients) {
      grpc_->BeginClientDrain();
      co_await Sleep(ClientDrain::kDuration);
    }
    write_grace.Set(platform_.clock().Now() + kWriteGrace, [this] { node_->GiveUpWrites(); });
  }
  co_await ClosePorts({PortName::kClient}, kCallGrace);
}

io::Task<> Server::Impl::ClosePorts(std::vector<PortName> names, Duration grace) {
  co_await io::AwaitCallback(loop(), [&](auto done) { ports_.Close(names, grace, done); });
}

io::Task<> Server::Impl::StopNode() {
  size_enforcer_.reset();
  predecessor_.reset();
  if (archive_) archive_->Stop();
  node_->Stop();
  peers_->Stop();
  if (!HasFailedWith(ExitReason::kContradicted)) co_return;
  const auto noted = co_await io::AwaitCallback<io::Result<void>>(loop(), [this](auto done) {
    stores_->directory.NoteVerdict(failure_->text, failure_->other_history_voters, done);
  });
  if (!noted) platform_.log().Warn("the divergence is not stored; do not restart: " + noted.error().detail);
}

io::Task<> Server::Impl::ReplaceDirectory() {
  const auto replace = [&directory = stores_->directory, exit = failure_.value(), id = node_->id()] {
    if (exit.reason == ExitReason::kRestore) return directory.SealReplacement();
    return exit.reason == ExitReason::kDiscard ? directory.Discard(id, exit.join.value())
                                               : directory.SetAside(exit.join.value());
  };
  const io::Result<void> sealed = co_await io::InBackground(platform_.lane(replacement_lane_), replace);
  if (!sealed)
    events_.on_failure({ExitReason::kStartFailed, "the data directory was not replaced: " + sealed.error().detail});
}

Server::Server(ServerOptions options, Platform& platform, Events events)
    : impl_(std::make_unique<Impl>(std::move(options), platform, std::move(events))) {}
Server::~Server() = default;

void Server::Stop() { impl_->Stop(); }
void Server::ReplaceCredentials(AccessUpdate update) { impl_->ReplaceCredentials(std::move(update)); }
node::Node* Server::node() { return impl_->node(); }
std::optional<ArchiveReport> Server::archive() { return impl_->archive(); }
std::vector<Finding> Server::findings() const { return impl_->findings(); }

}  // namespace metasrv::server
