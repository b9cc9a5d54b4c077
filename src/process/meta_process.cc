#include "process/meta_process.h"

#include <unistd.h>

#include <chrono>
#include <future>
#include <iostream>
#include <optional>
#include <random>
#include <set>
#include <thread>
#include <utility>

#include "io/posix/epoll_loop.h"
#include "io/posix/loop_watchdog.h"
#include "io/posix/os_clock.h"
#include "io/posix/thread_aside.h"
#include "io/snapshot_id.h"
#include "node/node.h"
#include "process/archive_service.h"
#include "process/node_figures.h"
#include "process/node_options.h"
#include "process/node_ports.h"
#include "process/peer_dialers.h"
#include "process/server_backend.h"
#include "rpc/peer_transport.h"
#include "server/admin/routes.h"
#include "server/api/meta_api.h"
#include "server/api/raft_api.h"
#include "server/api/reflection.h"
#include "server/config/access.h"
#include "server/config/raft_tls.h"
#include "server/config/start_check.h"
#include "server/health/self_report.h"
#include "server/logging/log.h"
#include "server/metrics/audit.h"
#include "server/metrics/call_recorder.h"
#include "server/top/service.h"
#include "stores/node_stores.h"

namespace metasrv {
namespace {

using Status = std::expected<void, std::string>;

constexpr Duration kCallGrace = Duration::Seconds(1);
// Some 20 MiB of answers, at the speed of a copy.
constexpr std::chrono::milliseconds kListsAhead{10};
constexpr Duration kPagePatience = Duration::Millis(500);
constexpr Duration kTlsAddressPause = Duration::Millis(200);
// What has stopped the loop may also stop the orderly exit, which takes up to 10 s. SIGALRM then ends the process.
constexpr unsigned kStuckExitSeconds = 15;

std::uint64_t RandomSeed() {
  std::random_device random;
  return (std::uint64_t{random()} << 32U) | random();
}

// Why the data directory can not be opened, and what to do.
std::unexpected<std::string> Unusable(const io::Error& error) {
  switch (error.kind) {
    case io::ErrorKind::kLocked:
      return std::unexpected(error.detail + "; stop that process, or name another directory");
    case io::ErrorKind::kCorrupt:
      return std::unexpected(error.detail +
                             "; move the directory away, then let the node join its cluster again or restore a backup");
    default: return std::unexpected(error.detail);
  }
}

bool HoldsNode(const io::LogContents& log, bool has_entries, const sm::Reader& state) {
  return log.hard_state || log.purged || has_entries || state.Scan("", "")->Valid();
}

bool HasPeers(const node::NodeStatus& status) {
  return status.raft.membership.Voters().size() + status.raft.membership.Learners().size() != 1;
}

}  // namespace

// Members are listed in the order in which they are built; Close takes them down in reverse.
struct MetaProcess::Impl {
  Impl(const server::Config& given, const server::MemoryPlan& plan, AdminPort& port)
      : config(given), memory(plan), admin_port(port) {
    metrics.SetMemoryBudget(memory.budget);
    metrics.SetExposures(configured_access.exposures);
  }

  Status OpenStores();
  Status StartNode();
  Status StartTransport();
  void FollowTlsAddresses();
  Status StartRaftPort();
  Status StartRaftTlsPort();
  Status StartAdminPort();
  Status StartClientPort();
  void RunOnLoop(const std::function<void()>& task);
  server::PeerFigures AskForPeers();
  server::access::GateOptions GateOptions();
  server::access::Report AccessReport() const;
  std::optional<server::ArchiveReport> ArchiveReport() const;
  server::access::Report StatusReport() const;
  void StartWatchdog();
  void WarnOfOtherId() const;
  // `exit`, with what the state store knows of it: the node hears only that something failed.
  node::Exit WithCause(node::Exit exit) const;

  const server::Config config;
  const server::MemoryPlan memory;
  AdminPort& admin_port;
  Events events;
  io::OsClock clock;
  const server::access::Report configured_access = server::DescribeAccess(config);
  server::Metrics metrics;
  server::CallRecorder recorder{metrics, memory.top};
  server::TraceMetrics trace{server::MakeLogTraceSink()};
  server::AuditTrail audit{metrics, clock};
  server::access::Gate gate{GateOptions(), clock, audit};
  io::EpollLoop loop{clock};
  server::SelfReport self_report{metrics, loop, clock, [this] { return AccessReport(); }};
  io::Sockets sockets{loop, clock};
  NodePorts ports{sockets, [this](const std::function<void()>& task) { RunOnLoop(task); }, memory.connections};
  std::unique_ptr<stores::NodeStores> storage;
  std::unique_ptr<PeerDialers> dialers;
  node::Timer tls_address_timer{loop};
  std::unique_ptr<rpc::PeerTransport> transport;
  std::unique_ptr<node::Node> node;
  std::unique_ptr<io::ThreadAside> applying;
  std::unique_ptr<io::ThreadAside> background;
  std::unique_ptr<io::ThreadAside> lists;
  std::unique_ptr<io::ThreadAside> exports;
  std::unique_ptr<io::Aside> paced_exports;
  std::unique_ptr<io::ThreadAside> pages;
  std::unique_ptr<ArchiveService> archive;  // null while it is off
  std::unique_ptr<server::ApiContext> api;
  std::unique_ptr<server::RaftApi> raft_api;
  std::unique_ptr<server::top::Service> top;
  std::unique_ptr<server::MetaApi> meta_api;
  std::unique_ptr<server::Reflection> reflection;
  std::unique_ptr<server::NodeHandle> handle;
  std::unique_ptr<server::AdminContext> admin;
  std::unique_ptr<GrpcPort> raft_port;
  std::thread loop_thread;
  std::optional<io::LoopWatchdog> watchdog;
  HttpPort admin_pages;
  HttpPort metric_port;
  std::unique_ptr<GrpcPort> client_port;
  bool initialised = false;
  bool is_graceful_stop = false;
  bool closed = false;
};

Status MetaProcess::Impl::OpenStores() {
  stores::NodeStoresOptions options{.raft_dir = config.raft.raft_dir, .id = NodeId(config.raft.id)};
  options.messages = {[](const std::string& line) { server::LogInfo(line); },
                      [](const std::string& line) { server::LogWarn(line); }};
  options.on_takeover = [this](bool is_running) {
    admin_port.SetPhase(is_running ? server::Phase::kConvertingUpstreamData : server::Phase::kRecovering);
  };
  options.on_log_write = [this] { loop.NoteDiskWrite(); };
  options.on_durable = [this] { storage->MarkSnapshot(io::SnapshotId(node->status().snapshot, clock.WallNow())); };
  if (config.raft.busy_poll) loop.AllowBusyPoll();
  admin_port.SetPhase(server::Phase::kRecovering);
  auto opened = stores::NodeStores::Open(ServerBackend(memory, admin_port), std::move(options), loop);
  if (!opened) return Unusable(opened.error());
  storage = *std::move(opened);
  const auto facts = storage->log().Visit(nullptr);
  if (!facts) return Unusable(facts.error());
  initialised = HoldsNode(*facts, storage->log().Stats().entry_count > 0, storage->state());
  if (!initialised) server::LogInfo("Initialize on-disk data at " + config.raft.raft_dir);
  return {};
}

server::access::GateOptions MetaProcess::Impl::GateOptions() {
  server::access::GateOptions options = server::GateOptionsOf(config);
  options.cluster = [this] { return node->cluster().value(); };
  options.process_id = RandomSeed();
  return options;
}

// On the loop.
server::access::Report MetaProcess::Impl::AccessReport() const {
  std::set<std::string> problems;  // ports may share their files
  for (const auto* watches : {&ports.watches(), &dialers->watches()}) {
    for (const auto& watch : *watches) {
      if (auto problem = watch->problem()) problems.insert(*std::move(problem));
    }
  }
  server::access::Report report = configured_access;
  for (const std::string& problem : problems) {
    report.warnings.push_back(
        {problem, "The last good files stay in use, but a restart would fail: correct the files."});
  }
  return report;
}

// On the loop.
std::optional<server::ArchiveReport> MetaProcess::Impl::ArchiveReport() const {
  return archive ? std::optional(archive->Report()) : std::nullopt;
}

// On the loop. `databend-metactl status` prints all its warnings as findings.
server::access::Report MetaProcess::Impl::StatusReport() const {
  server::access::Report report = AccessReport();
  if (archive) std::ranges::copy(archive->Report().warnings, std::back_inserter(report.warnings));
  return report;
}

// A connection that was made before its peer published a TLS address must not stay in plain text.
void MetaProcess::Impl::FollowTlsAddresses() {
  if (!dialers->dials_tls_ports()) return;
  for (const Endpoint& peer : dialers->Misdialled()) transport->Reconnect(peer);
  tls_address_timer.Set(clock.Now() + kTlsAddressPause, [this] { FollowTlsAddresses(); });
}

Status MetaProcess::Impl::StartTransport() {
  auto made = PeerDialers::Make(config.raft, sockets, [this] { return node->status().nodes; });
  if (!made) return std::unexpected(made.error());
  dialers = std::move(*made);
  rpc::PeerTransportOptions network;
  network.message_bytes_max = config.raft.raft_grpc_max_message_size.value_or(network.message_bytes_max);
  network.queue_bytes_max = memory.peer_queue;
  network.explain = [this](std::string reason) { return server::ExplainUnreachable(config.raft, std::move(reason)); };
  network.secret = config.raft.raft_secret.value_or("");
  network.on_unreachable = [](const Endpoint& peer, const std::string& reason) {
    server::LogWarn("Raft NetworkConnection fail to connect: target=" + ToString(peer) + ": " + reason);
  };
  transport = std::make_unique<rpc::PeerTransport>(std::move(network), dialers->ways(), loop, clock);
  return {};
}

Status MetaProcess::Impl::StartNode() {
  const node::NodeOptions options = ToNodeOptions(config, memory);
  if (auto started = StartTransport(); !started) return started;
  server::LogInfo("Starting MetaNode, is-single: " + std::string(config.raft.single ? "true" : "false"));
  applying = std::make_unique<io::ThreadAside>(loop, io::ThreadOptions{.name = "apply"});
  background = std::make_unique<io::ThreadAside>(loop, io::ThreadOptions{.name = "background"});
  auto created =
      node::Node::Create(options, {clock, loop, *transport, storage->log(), storage->state(), trace, RandomSeed(),
                                   [this](const node::Exit& exit) { events.fatal(WithCause(exit)); },
                                   [this] { return self_report.Json(*node, admin_port.phase(), ArchiveReport()); },
                                   applying.get(), background.get()});
  if (!created) return std::unexpected(created.error().detail);
  node = std::move(*created);
  if (auto valid = ValidateForPeers(config); !valid && HasPeers(node->status())) return valid;
  handle = std::make_unique<server::NodeHandle>(loop, *node);
  lists = std::make_unique<io::ThreadAside>(loop, io::ThreadOptions{.name = "lists"}, kListsAhead);
  exports = std::make_unique<io::ThreadAside>(loop, io::ThreadOptions{.name = "exports", .in_background = true});
  paced_exports = node->Pace(*exports);
  api = std::make_unique<server::ApiContext>(
      server::ApiContext{*node, gate, recorder, clock, *lists, *paced_exports, *applying});
  api->reply_bytes_max = options.reply_bytes_max;
  api->access = [this] { return StatusReport(); };
  auto opened = ArchiveService::Open(config, memory, {*node, clock, loop, trace, RandomSeed()});
  if (!opened) return std::unexpected(opened.error());
  archive = *std::move(opened);
  WarnOfOtherId();
  return {};
}

void MetaProcess::Impl::StartWatchdog() {
  const auto seconds = static_cast<int>(node::NodeOptions().disk_exit_after.millis() / 1000);
  // An idle loop ends a turn every second.
  const auto count_turns = [this] { return loop.turns().count(); };
  watchdog.emplace(count_turns, Duration::Seconds(1), seconds, [=, this] {
    alarm(kStuckExitSeconds);
    events.fatal(
        {ExitReason::kDiskStalled, "the event loop has not run for " + std::to_string(seconds) +
                                       " s; check the disks of raft_dir, of this program and of the swap space"});
  });
}

void MetaProcess::Impl::WarnOfOtherId() const {
  if (!config.id_was_given || node->id().value() == config.raft.id) return;
  std::cerr << "Warning: the configured id " << config.raft.id << " is ignored: " << config.raft.raft_dir
            << " belongs to node " << node->id().value() << "\n";
}

node::Exit MetaProcess::Impl::WithCause(node::Exit exit) const {
  if (const auto failure = storage->state().failure()) exit.text += ": " + failure->detail;
  return exit;
}

Status MetaProcess::Impl::StartRaftPort() {
  raft_api = std::make_unique<server::RaftApi>(*api, RequestLimitsOf(config, memory));
  raft_port = std::make_unique<GrpcPort>(config.raft.raft_grpc_max_message_size, memory.calls, memory);
  transport->AddTo(raft_port->methods);
  raft_api->AddTo(raft_port->methods);
  top = std::make_unique<server::top::Service>(recorder.tracker(), *node, *transport, loop, clock);
  top->AddTo(raft_port->methods);
  gate.Guard(server::access::Port::kRaft, raft_port->methods);
  PortPlan plan{.host = config.raft.raft_listen_host, .port = config.raft.raft_api_port};
  plan.setting = NameOf(config, "raft_config.raft_listen_host") + " and " + NameOf(config, "raft_config.raft_api_port");
  plan.tls = server::RaftTlsFiles(config.raft);
  plan.check_tls = [raft = config.raft] { return server::CheckRaftTls(raft, server::PeerRole::kMember); };
  plan.plain_text_too = config.raft.raft_tls_optional;
  plan.files_to_spare = kFilesForPeers;
  if (auto opened = ports.Open(plan, *raft_port); !opened) {
    return std::unexpected("bind raft service: " + opened.error());
  }
  if (plan.tls.enabled()) server::LogInfo("Raft TLS enabled");
  if (plan.tls.enabled() && plan.plain_text_too) {
    server::LogWarn(
        "Raft TLS is optional: plain text is spoken, too; unset `raft_tls_optional` when every node has TLS");
  }
  server::LogInfo("Start raft service listening on: " + ToString({plan.host, plan.port}));
  return StartRaftTlsPort();
}

Status MetaProcess::Impl::StartRaftTlsPort() {
  const auto advertised = server::RaftTlsAdvertiseAddress(config.raft);
  if (!advertised) return {};
  const PortPlan plan{.host = config.raft.raft_listen_host,
                      .port = advertised->port,
                      .setting = NameOf(config, "raft_config.raft_tls_port"),
                      .tls = server::RaftTlsPortFiles(config.raft),
                      .files_to_spare = kFilesForPeers};
  if (auto opened = ports.Open(plan, *raft_port); !opened)
    return std::unexpected("bind raft service: " + opened.error());
  server::LogInfo("Start raft TLS service listening on: " + ToString({plan.host, plan.port}));
  return {};
}

// An old key must never keep a node from starting (config-and-cli.md §2.4), so that `metric_api_address` only warns.
Status MetaProcess::Impl::StartAdminPort() {
  pages = std::make_unique<io::ThreadAside>(loop, io::ThreadOptions{.name = "admin", .threads_max = 16});
  admin = std::make_unique<server::AdminContext>(server::AdminContext{
      *handle, metrics, trace, [this] { return AskForPeers(); },
      [this] { return ToFigures(storage->state().FileStats()); }, [this] { return ToFigures(loop.turns()); },
      ShowConfig(config), [this] { return node->UpstreamMembers(); }, server::WhyNoOrdersForOthers(config),
      [this] { return admin_port.phase(); }, [this] { return ArchiveReport(); },
      [this](auto done) { top->AskMembers(std::move(done)); }, server::GateOptionsOf(config).setup});
  admin_pages.handler = gate.Guard(ServeRoutes(AdminRoutes(*admin), *pages));
  const auto bound = admin_port.Bind();
  if (const Status opened = bound ? ports.Open(**bound, admin_pages) : std::unexpected(bound.error()); !opened) {
    return std::unexpected("Failed to start http server: " + opened.error());
  }
  admin_port.PauseStandby();
  admin_port.SetPhase(server::Phase::kJoining);
  const server::TlsFiles& tls = (*bound)->plan().tls;
  tls.enabled() ? server::LogInfo("Http API TLS enabled") : server::LogWarn("Http API TLS not set");
  server::LogInfo("HTTP API server listening on " + config.admin_api_address);
  if (!config.metric_api_address) return {};
  metric_port.handler = gate.Guard(ServeRoutes(MetricRoutes(*admin), *pages));
  const auto metric_plan = PlanHttpPort(config, *config.metric_api_address, "metric_api_address");
  const Status opened = metric_plan ? ports.Open(*metric_plan, metric_port) : std::unexpected(metric_plan.error());
  if (!opened) server::LogWarn("`metric_api_address` is not served: " + opened.error());
  return {};
}

Status MetaProcess::Impl::StartClientPort() {
  meta_api = std::make_unique<server::MetaApi>(
      *api, server::ClientLimits{RequestLimitsOf(config, memory), config.watch.streams_per_connection_max});
  reflection = std::make_unique<server::Reflection>(std::vector<std::string>{"meta.MetaService"});
  client_port = std::make_unique<GrpcPort>(config.grpc_api_max_message_size, config.streams_per_connection_max, memory);
  meta_api->AddTo(client_port->methods);
  reflection->AddTo(client_port->methods);
  gate.Guard(server::access::Port::kClient, client_port->methods);
  const auto listen = SplitHostPort(config.grpc_api_address);
  if (!listen) return std::unexpected("invalid socket address syntax while parsing " + config.grpc_api_address);
  PortPlan plan{.host = listen->host, .port = listen->port, .setting = NameOf(config, "grpc_api_address")};
  plan.tls = server::ClientTlsFiles(config);
  plan.files_to_spare = kFilesForClients;
  if (auto opened = ports.Open(plan, *client_port); !opened) {
    return std::unexpected("Databend meta service error: " + opened.error());
  }
  if (plan.tls.enabled()) server::LogInfo("gRPC TLS enabled");
  server::LogInfo("Databend meta server listening on " + config.grpc_api_address);
  return {};
}

// Runs `task` on the loop and waits for it; on this thread when the loop does not run.
void MetaProcess::Impl::RunOnLoop(const std::function<void()>& task) {
  if (!loop_thread.joinable()) return task();
  std::promise<void> done;
  loop.Post([&] {
    task();
    done.set_value();
  });
  done.get_future().wait();
}

// For a page of the admin port, which may be made while the loop stops.
server::PeerFigures MetaProcess::Impl::AskForPeers() {
  std::promise<server::PeerFigures> promise;
  auto figures = promise.get_future();
  loop.Post(
      [this, promise = std::move(promise)]() mutable { promise.set_value(ToFigures(transport->Stats(), *dialers)); });
  try {
    return figures.get();
  } catch (const std::future_error&) {
    return {};
  }
}

MetaProcess::MetaProcess(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
MetaProcess::~MetaProcess() { Close(); }

std::expected<std::unique_ptr<MetaProcess>, std::string> MetaProcess::Open(const server::Config& config,
                                                                           const server::MemoryPlan& memory,
                                                                           AdminPort& admin_port) {
  auto impl = std::make_unique<Impl>(config, memory, admin_port);
  if (auto opened = impl->OpenStores(); !opened) return std::unexpected(opened.error());
  return std::unique_ptr<MetaProcess>(new MetaProcess(std::move(impl)));
}

bool MetaProcess::initialised() const { return impl_->initialised; }

std::expected<void, std::string> MetaProcess::Start(Events events) {
  impl_->events = std::move(events);
  if (auto done = impl_->StartNode(); !done) return done;
  if (auto done = impl_->StartRaftPort(); !done) return done;
  const bool may_bootstrap = impl_->config.raft.single && !impl_->node->status().raft.last;
  impl_->loop.Post([this] {
    impl_->node->Start();
    if (impl_->archive) impl_->archive->Start();
    impl_->self_report.Start();
    impl_->top->Start();
    impl_->FollowTlsAddresses();
  });
  impl_->loop_thread = std::thread([this] { impl_->loop.Run(); });
  impl_->StartWatchdog();
  if (auto done = impl_->StartAdminPort(); !done) return done;
  return may_bootstrap ? Status() : OpenClientPort();
}

Status MetaProcess::OpenClientPort() { return impl_->client_port ? Status() : impl_->StartClientPort(); }

void MetaProcess::JoinAndRegister() {
  impl_->loop.Post([&p = *impl_] {
    p.node->AfterBootstrap(p.events.bootstrap_ended);
    p.node->JoinAndRegister(p.events.progress, [&p](const auto& result) {
      if (result) return p.events.registered();
      // The cause of a stop is reported by itself.
      if (result.error().reason != ExitReason::kStopped) p.events.fatal(p.WithCause(result.error()));
    });
  });
}

void MetaProcess::HandOver() {
  if (!impl_->loop_thread.joinable()) return;
  impl_->is_graceful_stop = true;
  std::promise<void> done;
  impl_->loop.Post([&] { impl_->node->HandOver([&done] { done.set_value(); }); });
  done.get_future().wait();
}

bool MetaProcess::Close() {
  if (!CloseNode()) return false;
  impl_->storage.reset();
  return true;
}

std::expected<void, std::string> MetaProcess::CloseAndDiscard() {
  if (!CloseNode())
    return std::unexpected("a request to the admin port or to the archive is still running; start the node again");
  if (const auto emptied = impl_->storage->Discard(); !emptied) return Unusable(emptied.error());
  impl_->storage.reset();
  return {};
}

bool MetaProcess::CloseNode() {
  if (std::exchange(impl_->closed, true)) return true;
  Impl& p = *impl_;
  const bool runs = p.loop_thread.joinable();
  if (runs) {
    p.RunOnLoop([&p] { p.node->StopWatches(); });
    // The node still runs: calls that wait for it can end.
    if (p.client_port) p.ports.Close(*p.client_port, kCallGrace);
    // After the last client's write, which a single node accepts until here.
    if (p.archive && p.is_graceful_stop) p.archive->Drain();
    if (p.archive) p.RunOnLoop([&p] { p.archive->Stop(); });
    p.RunOnLoop([&p] { p.node->Stop(); });
    p.RunOnLoop([&p] { p.transport->Stop(); });
    p.ports.Close(*p.raft_port, kCallGrace);
    p.admin_port.ResumeStandby();
    for (auto* port : {&p.admin_pages, &p.metric_port}) p.ports.Close(port->port, Duration());
    p.watchdog.reset();
    p.loop.Stop();
    p.loop_thread.join();
  }
  if ((p.pages && !p.pages->WaitIdle(kPagePatience)) || (p.archive && !p.archive->WaitIdle())) {
    static_cast<void>(impl_.release());  // a thread still uses it
    return false;
  }
  p.archive.reset();
  for (auto* aside : {&p.applying, &p.background, &p.lists, &p.exports, &p.pages}) aside->reset();
  p.paced_exports.reset();
  p.client_port.reset();
  p.raft_port.reset();
  p.node.reset();
  p.transport.reset();
  p.dialers.reset();
  if (p.storage) p.storage->Close();
  return true;
}

}  // namespace metasrv
