#include "bin/meta_process.h"

#include <chrono>
#include <cmath>
#include <future>
#include <iostream>
#include <optional>
#include <random>
#include <thread>
#include <utility>

#include "bin/large_pages.h"
#include "bin/node_options.h"
#include "bin/node_ports.h"
#include "bin/upstream_data.h"
#include "io/posix/epoll_loop.h"
#include "io/posix/os_clock.h"
#include "io/posix/socket_dialer.h"
#include "io/real/data_dir.h"
#include "io/real/old_log.h"
#include "io/real/raft_log.h"
#include "io/real/rocks_state_store.h"
#include "io/real/snapshot_mark.h"
#include "io/snapshot_id.h"
#include "node/node.h"
#include "rpc/peer_transport.h"
#include "server/admin_routes.h"
#include "server/api/meta_api.h"
#include "server/api/raft_api.h"
#include "server/api/reflection.h"
#include "server/call_recorder.h"
#include "server/log.h"
#include "server/paced_aside.h"
#include "server/raft_secret.h"
#include "server/raft_tls.h"
#include "server/self_report.h"
#include "server/start_check.h"
#include "server/thread_aside.h"

namespace metasrv {
namespace {

using Status = std::expected<void, std::string>;

constexpr Duration kCallGrace = Duration::Seconds(1);
// Some 20 MiB of answers, at the speed of a copy.
constexpr std::chrono::milliseconds kListsAhead{10};
constexpr Duration kPagePatience = Duration::Millis(500);

std::uint64_t RandomSeed() {
  std::random_device random;
  return (std::uint64_t{random()} << 32U) | random();
}

server::PeerFigures ToFigures(const rpc::TransportStats& stats) {
  server::PeerFigures figures;
  for (const auto& [endpoint, traffic] : stats.peers) {
    figures.peers[endpoint] = {traffic.connected, traffic.sent_bytes, traffic.failures, traffic.connect_failures};
  }
  return figures;
}

server::StateFigures ToFigures(const io::StateFileStats& stats) {
  return {stats.data_bytes, stats.index_bytes, stats.blocks, stats.rows, stats.cache_hits, stats.cache_misses};
}

server::LoopFigures ToFigures(const io::TurnTimes& turns) {
  server::LoopFigures figures;
  std::uint64_t count = 0;
  const auto counts = turns.counts();
  for (std::size_t i = 0; i < counts.size(); ++i) {
    const bool has_end = i < io::TurnTimes::kBucketMillis.size();
    count += counts[i];
    figures.buckets.push_back({has_end ? static_cast<double>(io::TurnTimes::kBucketMillis[i]) : HUGE_VAL, count});
  }
  figures.sum_millis = static_cast<double>(turns.sum_micros()) / 1000;
  return figures;
}

std::optional<server::Login> LoginOf(const server::Config& config) {
  if (!config.grpc_api_user || !config.grpc_api_password) return std::nullopt;
  return server::Login{*config.grpc_api_user, *config.grpc_api_password};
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

// Whoever reaches the admin port may give orders to this node, as ever. Those for other members need more.
std::string WhyNoOrders(const server::Config& config) {
  const bool is_protected = !config.admin_tls_server_cert.empty() && !config.admin_tls_client_ca.empty();
  const bool is_local = config.admin_api_address.starts_with("127.") || config.admin_api_address.starts_with("[::1]") ||
                        config.admin_api_address.starts_with("localhost:");
  if (is_protected || is_local) return "";
  return "this port is open to the network: let `admin_api_address` be on 127.0.0.1, or ask for certificates with "
         "`admin_tls_client_ca`";
}

bool HoldsNode(const io::LogContents& log, bool has_entries, const sm::Reader& state) {
  return log.hard_state || log.purged || has_entries || state.Scan("", "")->Valid();
}

bool HasPeers(const node::NodeStatus& status) {
  return status.raft.membership.Voters().size() + status.raft.membership.Learners().size() != 1;
}

// A certificate without its key protects nothing, nor does a key alone.
void WarnOfHalfPair(const std::string& port, const server::TlsFiles& tls) {
  if (tls.enabled() || (tls.cert.empty() && tls.key.empty())) return;
  server::LogWarn(port + " TLS is off: only one of " + tls.cert_setting + " and " + tls.key_setting + " is set");
}

}  // namespace

// Members are listed in the order in which they are built; Close takes them down in reverse.
struct MetaProcess::Impl {
  Impl(const server::Config& given, const server::MemoryPlan& plan, AdminPort& port)
      : config(given), memory(plan), admin_port(port) {
    metrics.SetMemoryBudget(memory.budget);
  }

  Status OpenStores();
  Status StartNode();
  Status MakeDialers();
  Status StartRaftPort();
  Status StartAdminPort();
  Status StartClientPort();
  void RunOnLoop(const std::function<void()>& task);
  server::PeerFigures AskForPeers();
  void WarnOfOtherId() const;
  void MarkDurableState() const;
  // `exit`, with what the state store knows of it: the node hears only that something failed.
  node::Exit WithCause(node::Exit exit) const;

  const server::Config config;
  const server::MemoryPlan memory;
  AdminPort& admin_port;
  Events events;
  io::OsClock clock;
  const server::Sessions sessions{LoginOf(config)};
  server::Metrics metrics;
  server::CallRecorder recorder{metrics};
  server::TraceMetrics trace{server::MakeLogTraceSink()};
  server::RaftSecretGate secrets{config.raft, metrics, clock};
  std::unique_ptr<io::DataDir> dir;
  io::EpollLoop loop{clock};
  server::SelfReport self_report{metrics, loop, clock};
  io::Sockets sockets{loop, clock};
  NodePorts ports{sockets, [this](const std::function<void()>& task) { RunOnLoop(task); }, memory.connections};
  std::unique_ptr<io::LogStore> log_store;
  std::unique_ptr<io::RocksStateStore> state_store;
  std::unique_ptr<TlsWatch> peer_certificates;
  std::vector<std::unique_ptr<io::SocketDialer>> dialers;
  std::unique_ptr<rpc::PeerTransport> transport;
  std::unique_ptr<node::Node> node;
  std::unique_ptr<server::ThreadAside> applying;
  std::unique_ptr<server::ThreadAside> background;
  std::unique_ptr<server::ThreadAside> lists;
  std::unique_ptr<server::ThreadAside> exports;
  std::unique_ptr<server::PacedAside> paced_exports;
  std::unique_ptr<server::ThreadAside> pages;
  std::unique_ptr<server::ApiContext> api;
  std::unique_ptr<server::RaftApi> raft_api;
  std::unique_ptr<server::MetaApi> meta_api;
  std::unique_ptr<server::Reflection> reflection;
  std::unique_ptr<server::NodeHandle> handle;
  std::unique_ptr<server::AdminContext> admin;
  std::unique_ptr<GrpcPort> raft_port;
  std::thread loop_thread;
  HttpPort admin_pages;
  HttpPort metric_port;
  std::unique_ptr<GrpcPort> client_port;
  bool initialised = false;
  bool closed = false;
};

Status MetaProcess::Impl::OpenStores() {
  auto opened = io::DataDir::Open(config.raft.raft_dir, io::DataDir::Missing::kCreate);
  if (!opened) return Unusable(opened.error());
  dir = std::move(*opened);
  if (dir->is_upstream()) {
    admin_port.SetPhase(server::Phase::kConvertingUpstreamData);
    const auto info = [](const std::string& line) { server::LogInfo(line); };
    const auto warn = [](const std::string& line) { server::LogWarn(line); };
    const auto converted = ConvertUpstreamData(*dir, NodeId(config.raft.id), {info, warn});
    if (!converted) return Unusable(converted.error());
  }
  if (io::ReleaseReserve(config.raft.raft_dir, io::FreeDiskBytes(config.raft.raft_dir))) {
    server::LogWarn("disk of raft_dir full: the reserve was given up for this start; add space");
  }
  const auto on_progress = [](std::uint64_t entries) {
    server::LogInfo("Converting the raft log of an earlier version: " + std::to_string(entries) + " entries");
  };
  if (config.raft.busy_poll) loop.AllowBusyPoll();
  admin_port.SetPhase(io::IsOldLog(dir->paths().log) ? server::Phase::kConvertingLog : server::Phase::kRecovering);
  auto log = io::OpenRaftLog({.directory = dir->paths().log, .epoll = &loop, .on_progress = on_progress}, loop);
  if (!log) return Unusable(log.error());
  log_store = std::move(*log);
  admin_port.SetPhase(server::Phase::kRecovering);
  auto state = io::RocksStateStore::Open({.directory = dir->paths().state,
                                          .block_cache_bytes = memory.block_cache,
                                          .table_bytes = memory.row_table,
                                          .on_durable = [this] { MarkDurableState(); },
                                          .allocate_block = AllocateCacheBlock},
                                         loop);
  if (!state) return Unusable(state.error());
  state_store = std::move(*state);
  io::KeepReserve(config.raft.raft_dir);
  const auto facts = log_store->Visit(nullptr);
  if (!facts) return Unusable(facts.error());
  initialised = HoldsNode(*facts, log_store->Stats().entry_count > 0, *state_store);
  if (!initialised) server::LogInfo("Initialize on-disk data at " + config.raft.raft_dir);
  return {};
}

// With TLS that is optional, peers are dialled with and without it, in turn.
Status MetaProcess::Impl::MakeDialers() {
  const server::TlsFiles files = server::RaftTlsFiles(config.raft);
  if (files.enabled()) {
    auto watch = TlsWatch::Start(files, TlsWatch::Side::kClient, "h2");
    if (!watch) return std::unexpected(watch.error());
    peer_certificates = std::move(*watch);
    const auto credentials = [this] { return peer_certificates->Now(); };
    const io::SocketSecurity security{.credentials = credentials, .server_name = config.raft.raft_tls_domain};
    dialers.push_back(std::make_unique<io::SocketDialer>(sockets, security));
  }
  if (!files.enabled() || config.raft.raft_tls_optional) {
    dialers.push_back(std::make_unique<io::SocketDialer>(sockets, io::SocketSecurity()));
  }
  return {};
}

Status MetaProcess::Impl::StartNode() {
  const node::NodeOptions options = ToNodeOptions(config, memory);
  if (auto made = MakeDialers(); !made) return made;
  rpc::PeerTransportOptions network;
  network.message_bytes_max = config.raft.raft_grpc_max_message_size.value_or(network.message_bytes_max);
  network.queue_bytes_max = memory.peer_queue;
  network.explain = [this](std::string reason) { return server::ExplainUnreachable(config.raft, std::move(reason)); };
  network.secret = config.raft.raft_secret.value_or("");
  network.check_secret = [this](const auto& secret, const std::string& from) { return secrets.Check(secret, from); };
  network.on_unreachable = [](const Endpoint& peer, const std::string& reason) {
    server::LogWarn("Raft NetworkConnection fail to connect: target=" + ToString(peer) + ": " + reason);
  };
  std::vector<io::Dialer*> ways;
  for (const auto& dialer : dialers) ways.push_back(dialer.get());
  transport = std::make_unique<rpc::PeerTransport>(std::move(network), std::move(ways), loop, clock);
  server::LogInfo("Starting MetaNode, is-single: " + std::string(config.raft.single ? "true" : "false"));
  applying = std::make_unique<server::ThreadAside>(loop, server::AsideOptions{.name = "apply"});
  background = std::make_unique<server::ThreadAside>(loop, server::AsideOptions{.name = "background"});
  auto created = node::Node::Create(
      options, {clock, loop, *transport, *log_store, *state_store, trace, RandomSeed(),
                [this](const node::Exit& exit) { events.fatal(WithCause(exit)); },
                [this] { return self_report.Json(node->status()); }, applying.get(), background.get()});
  if (!created) return std::unexpected(created.error().detail);
  node = std::move(*created);
  if (auto valid = ValidateForPeers(config); !valid && HasPeers(node->status())) return valid;
  handle = std::make_unique<server::NodeHandle>(loop, *node);
  lists = std::make_unique<server::ThreadAside>(loop,
                                                server::AsideOptions{.name = "lists", .undelivered_max = kListsAhead});
  exports = std::make_unique<server::ThreadAside>(loop, server::AsideOptions{.name = "exports", .in_background = true});
  const auto writes = [this] { return node->status().last_applied.value_or(LogId()).index.value(); };
  paced_exports = std::make_unique<server::PacedAside>(*exports, loop, clock, writes);
  api = std::make_unique<server::ApiContext>(
      server::ApiContext{*node, sessions, recorder, clock, *lists, *paced_exports, *applying});
  api->reply_bytes_max = options.reply_bytes_max;
  WarnOfOtherId();
  return {};
}

void MetaProcess::Impl::WarnOfOtherId() const {
  if (!config.id_was_given || node->id().value() == config.raft.id) return;
  std::cerr << "Warning: the configured id " << config.raft.id << " is ignored: " << config.raft.raft_dir
            << " belongs to node " << node->id().value() << "\n";
}

node::Exit MetaProcess::Impl::WithCause(node::Exit exit) const {
  if (const auto failure = state_store->failure()) exit.text += ": " + failure->detail;
  return exit;
}

void MetaProcess::Impl::MarkDurableState() const {
  const std::string id = io::SnapshotId(node->status().snapshot, clock.WallNow());
  if (const auto marked = io::MarkSnapshot(dir->paths().snapshot, id); !marked) {
    server::LogWarn("the snapshot " + id + " is complete, but has no name: " + marked.error().detail);
  }
}

Status MetaProcess::Impl::StartRaftPort() {
  raft_api = std::make_unique<server::RaftApi>(
      *api, [this](const auto& secret, const std::string& from) { return secrets.Check(secret, from); },
      RequestLimitsOf(config, memory));
  raft_port = std::make_unique<GrpcPort>(config.raft.raft_grpc_max_message_size, memory.calls, memory);
  transport->AddTo(raft_port->methods);
  raft_api->AddTo(raft_port->methods);
  PortPlan plan{.host = config.raft.raft_listen_host, .port = config.raft.raft_api_port};
  plan.setting = NameOf(config, "raft_config.raft_listen_host") + " and " + NameOf(config, "raft_config.raft_api_port");
  plan.tls = server::RaftTlsFiles(config.raft);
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
  return {};
}

// An old key must never keep a node from starting (config-and-cli.md §2.4), so that `metric_api_address` only warns.
Status MetaProcess::Impl::StartAdminPort() {
  pages = std::make_unique<server::ThreadAside>(loop, server::AsideOptions{.name = "admin", .threads_max = 16});
  admin = std::make_unique<server::AdminContext>(server::AdminContext{
      *handle, metrics, trace, [this] { return AskForPeers(); }, [this] { return ToFigures(state_store->FileStats()); },
      [this] { return ToFigures(loop.turns()); }, ShowConfig(config), [this] { return node->UpstreamMembers(); },
      WhyNoOrders(config), [this] { return admin_port.phase(); }});
  admin_pages.handler = ServeRoutes(AdminRoutes(*admin), *pages);
  const auto bound = admin_port.Bind();
  if (const Status opened = bound ? ports.Open(**bound, admin_pages) : std::unexpected(bound.error()); !opened) {
    return std::unexpected("Failed to start http server: " + opened.error());
  }
  admin_port.PauseStandby();
  admin_port.SetPhase(server::Phase::kJoining);
  const server::TlsFiles& tls = (*bound)->plan().tls;
  tls.enabled() ? server::LogInfo("Http API TLS enabled") : server::LogWarn("Http API TLS not set");
  WarnOfHalfPair("Http API", tls);
  server::LogInfo("HTTP API server listening on " + config.admin_api_address);
  if (!config.metric_api_address) return {};
  metric_port.handler = ServeRoutes(MetricRoutes(*admin), *pages);
  const auto metric_plan = PlanHttpPort(config, *config.metric_api_address, "metric_api_address");
  const Status opened = metric_plan ? ports.Open(*metric_plan, metric_port) : std::unexpected(metric_plan.error());
  if (!opened) server::LogWarn("`metric_api_address` is not served: " + opened.error());
  return {};
}

Status MetaProcess::Impl::StartClientPort() {
  meta_api = std::make_unique<server::MetaApi>(
      *api, server::ClientLimits{RequestLimitsOf(config, memory), config.watch.streams_per_connection_max});
  reflection = std::make_unique<server::Reflection>(*api, std::vector<std::string>{"meta.MetaService"});
  client_port = std::make_unique<GrpcPort>(config.grpc_api_max_message_size, config.streams_per_connection_max, memory);
  meta_api->AddTo(client_port->methods);
  reflection->AddTo(client_port->methods);
  const auto listen = server::SplitHostPort(config.grpc_api_address);
  if (!listen) return std::unexpected("invalid socket address syntax while parsing " + config.grpc_api_address);
  PortPlan plan{.host = listen->host, .port = listen->port, .setting = NameOf(config, "grpc_api_address")};
  plan.tls = server::ClientTlsFiles(config);
  plan.files_to_spare = kFilesForClients;
  if (auto opened = ports.Open(plan, *client_port); !opened) {
    return std::unexpected("Databend meta service error: " + opened.error());
  }
  if (plan.tls.enabled()) server::LogInfo("gRPC TLS enabled");
  WarnOfHalfPair("gRPC", plan.tls);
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
  std::promise<rpc::TransportStats> promise;
  auto stats = promise.get_future();
  loop.Post([this, promise = std::move(promise)]() mutable { promise.set_value(transport->Stats()); });
  try {
    return ToFigures(stats.get());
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
  impl_->loop.Post([this] {
    impl_->node->Start();
    impl_->self_report.Start();
  });
  impl_->loop_thread = std::thread([this] { impl_->loop.Run(); });
  if (auto done = impl_->StartAdminPort(); !done) return done;
  return impl_->StartClientPort();
}

void MetaProcess::JoinAndRegister() {
  impl_->loop.Post([&p = *impl_] {
    p.node->JoinAndRegister(p.events.progress, [&p](const auto& result) {
      if (result) return p.events.registered();
      // The cause of a stop is reported by itself.
      if (result.error().reason != ExitReason::kStopped) p.events.fatal(p.WithCause(result.error()));
    });
  });
}

void MetaProcess::HandOver() {
  if (!impl_->loop_thread.joinable()) return;
  std::promise<void> done;
  impl_->loop.Post([&] { impl_->node->HandOver([&done] { done.set_value(); }); });
  done.get_future().wait();
}

bool MetaProcess::Close() {
  if (!CloseNode()) return false;
  impl_->dir.reset();
  return true;
}

std::expected<void, std::string> MetaProcess::CloseAndDiscard() {
  if (!CloseNode()) return std::unexpected("a request to the admin port is still running; start the node again");
  if (const auto emptied = impl_->dir->Discard(); !emptied) return Unusable(emptied.error());
  impl_->dir.reset();
  return {};
}

bool MetaProcess::CloseNode() {
  if (std::exchange(impl_->closed, true)) return true;
  Impl& p = *impl_;
  const bool runs = p.loop_thread.joinable();
  if (runs) {
    p.RunOnLoop([&p] { p.node->StopWatches(); });
    // The node still runs: calls that wait for it can end.
    if (p.client_port) p.ports.Close(p.client_port->port, kCallGrace);
    p.RunOnLoop([&p] { p.node->Stop(); });
    p.RunOnLoop([&p] { p.transport->Stop(); });
    p.ports.Close(p.raft_port->port, kCallGrace);
    p.admin_port.ResumeStandby();
    for (auto* port : {&p.admin_pages, &p.metric_port}) p.ports.Close(port->port, Duration());
    p.loop.Stop();
    p.loop_thread.join();
  }
  if (p.pages && !p.pages->WaitIdle(kPagePatience)) {
    static_cast<void>(impl_.release());  // somebody still waits for a page
    return false;
  }
  for (auto* aside : {&p.applying, &p.background, &p.lists, &p.exports, &p.pages}) aside->reset();
  p.client_port.reset();
  p.raft_port.reset();
  p.node.reset();
  p.transport.reset();
  p.dialers.clear();
  p.state_store.reset();
  p.log_store.reset();
  return true;
}

}  // namespace metasrv
