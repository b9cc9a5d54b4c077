// Starts, stops and crashes the server processes of a simulated cluster, and handles their exits.
#include <functional>
#include <utility>

#include "sim/cluster/cluster.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

using server::Step;

constexpr io::DrawKind kPowerCycle("node.power_cycle");
constexpr std::uint32_t kPowerCyclePpm = 300'000;
constexpr io::DrawKind kTiming("cluster.timing");

bool BlamesDisk(ExitReason reason) {
  return reason == ExitReason::kLogFailed || reason == ExitReason::kStateFailed || reason == ExitReason::kDiskStalled;
}

}  // namespace

// --- Starting

void Cluster::Start(NodeId id) {
  Machine& machine = At(id);
  if (StepOf(id) || machine.keep_down || verdict_.failed()) return;
  if (world_.now() < starts_held_until_) {
    world_.At(starts_held_until_, [this, id] { Start(id); });
    return;
  }
  node::NodeOptions options = supervisor_->Configure(id);
  const auto spread = static_cast<std::uint64_t>(options_.TimingSpread());
  const auto factor = static_cast<std::int64_t>(world_.draws().Between(kTiming, io::ActorOf(id), 1, spread));
  RaftOptions& raft = options.raft;
  for (Duration* time : {&raft.heartbeat_interval, &raft.election_timeout_min, &raft.election_timeout_max})
    *time = *time * factor;
  Launch(machine, std::move(options));
}

void Cluster::Launch(Machine& machine, node::NodeOptions options) {
  world_.Narrate(Name(machine.id) + " starts");
  machine.hardware->PowerOn();
  Process& process = machine.process;
  process.step = Step::kOpenAdminPort;
  process.started_at = machine.hardware->clock().Now();
  process.trace = std::make_unique<Trace>(trace_, machine.id);
  observers_.Notify(&ClusterObserver::OnLaunched, machine.id, options);
  const auto on_job = [this, &machine](server::Lane lane) {
    Duration delay = lane == server::Lane::kArchiveLog ? machine.process.upload_delay : Duration();
    if (lane == server::Lane::kApply) delay = std::exchange(machine.process.apply_delay, {});
    return delay + (on_job_ ? on_job_(machine.id, lane) : Duration());
  };
  process.platform = std::make_unique<SimPlatform>(
      SimPlatform::Context{world_, observers_, verdict_, options_, *machine.hardware, *machine.storage, *process.trace,
                           streams_, admin_.streams(), peers_, archive_, on_job, NodeOf(machine.id), declared_size_});
  // Drops the events that a server emits while it is destroyed after a crash.
  const auto while_alive = [this, &machine](auto handle) {
    return [this, &machine, handle](const auto& event) {
      if (machine.hardware->running()) world_.OffLoop([&] { (this->*handle)(machine, event); });
    };
  };
  server::ServerOptions server = ServerOptionsOf(options_, std::move(options), machine.secrecy, if_empty_);
  if (is_orchestrated_) {
    server.stop_wait = Duration::Seconds(600);
    server.has_declared_size = true;
  }
  process.server =
      std::make_unique<server::Server>(std::move(server), *process.platform,
                                       server::Server::Events{while_alive(&Cluster::OnStep), [](const std::string&) {},
                                                              while_alive(&Cluster::OnFailure)});
}

void Cluster::OnStep(Machine& machine, Step step) {
  Process& process = machine.process;
  process.step = step;
  if (step == Step::kRecover) OnStoresOpened(machine);
  if (step == Step::kServe) process.is_ready = true;
  if (step == Step::kEnd) {
    world_.After(Duration(), [this, &machine, incarnation = Incarnation(machine.id)] {
      if (StepOf(machine.id) && Incarnation(machine.id) == incarnation) EndProcess(machine);
    });
  }
  observers_.Notify(&ClusterObserver::OnStep, machine.id, step);
}

void Cluster::OnTrace(Machine& machine, const TraceEvent& event) {
  if (machine.hardware->running()) ++machine.process.events[event.kind];
  if (IsElected(event)) {
    world_.Narrate(Name(machine.id) + " leads in term " + std::to_string(event.a));
  }
  if (event.kind == TraceKind::kStarted) world_.OffLoop([&] { OnNodeStarted(machine); });
  observers_.Notify(&ClusterObserver::OnTrace, machine.id, event);
  if (event.kind != TraceKind::kStopped || !machine.hardware->running()) return;
  const bool is_fatal = event.a != 0;
  if (is_fatal) probes_.Hit(Probe::k_node_fatal);
  observers_.Notify(&ClusterObserver::OnNodeEnded, machine.id);
}

void Cluster::OnStoresOpened(Machine& machine) {
  const Storage& storage = *machine.storage;
  OpenedStores stores{Incarnation(machine.id), storage.IssuedLog().ToContents()};
  if (const auto last = storage.state().last_applied())
    stores.state = {*last, storage.state().row_sum(), sm::ReadQuarantine(storage.state()).has_value()};
  std::optional<sm::MapReader> lost_state;
  if (storage.lost_state() && !storage.is_corrupt()) stores.lost_state = &lost_state.emplace(*storage.lost_state());
  observers_.Notify(&ClusterObserver::OnOpened, machine.id, stores);
}

void Cluster::OnNodeStarted(Machine& machine) {
  const NodeId id = machine.id;
  node::Node& node = *machine.process.server->node();
  machine.process.node = &node;
  node.SetChangeHook([this, id, &machine](const sm::Applied& applied) {
    if (applied.bulk_changes) {
      probes_.Hit(Probe::k_bulk_entry);
      ++machine.process.bulk_entries;
    }
    world_.OffLoop([&] { observers_.Notify(&ClusterObserver::OnApplied, id, applied); });
  });
  node.SetInstallHook([this, id](const LogId&) { observers_.Notify(&ClusterObserver::OnSnapshotAdopted, id); });
  observers_.Notify(&ClusterObserver::OnNodeStarted, id);
}

// --- Exiting

void Cluster::OnFailure(Machine& machine, const node::Exit& exit) {
  world_.Note(Name(machine.id) + " exits: " + WithAdvice(exit.text, exit.remedy, {}));
  if (exit.restarts()) machine.process.replaces = exit.reason;
  machine.process.failure = exit;
  machine.errors.push_back(exit.text);
  machine.process.is_stopping = true;
  observers_.Notify(&ClusterObserver::OnFailure, machine.id, exit);
}

// Does what the real program does once the server has reached its last step.
void Cluster::EndProcess(Machine& machine) {
  const NodeId id = machine.id;
  const std::optional<node::Exit> failure = machine.process.failure;
  const std::function<void()> after_stop = machine.process.after_stop;
  const bool has_run = Running(id);
  observers_.Notify(&ClusterObserver::OnExiting, id, failure);
  // After a disk error the operator may cut the power, or only start the process again.
  const bool cuts_power =
      failure && BlamesDisk(failure->reason) && world_.draws().Chance(kPowerCycle, io::ActorOf(id), kPowerCyclePpm);
  if (cuts_power) {
    machine.hardware->Crash();
  } else {
    machine.hardware->Shutdown();
  }
  TakeDown(machine);
  if (!failure) {
    probes_.Hit(Probe::k_graceful_stop);
    return after_stop();
  }
  if (!has_run) probes_.Hit(Probe::k_damaged_log_refused);
  if (failure->reason == ExitReason::kArchiveHasData) {
    probes_.Hit(Probe::k_restore_demanded);
    if_empty_ = server::IfEmpty::kRestore;  // The operator responds by allowing the restore.
  }
  if (failure->restarts()) {
    Start(id);
  } else {
    supervisor_->OnExit(id, *failure);
  }
}

// --- Going down

void Cluster::Crash(NodeId id) {
  if (!StepOf(id)) return;
  world_.Narrate(Name(id) + " loses its power");
  probes_.Hit(Probe::k_node_crashed);
  observers_.Notify(&ClusterObserver::OnLosingPower, id);
  if (storage(id).PendingLogWrites() > 0) probes_.Hit(Probe::k_crash_lost_writes);
  At(id).hardware->Crash();
  TakeDown(At(id));
}

void Cluster::Kill(NodeId id) {
  if (!StepOf(id)) return;
  world_.Narrate(Name(id) + " is killed");
  probes_.Hit(Probe::k_process_kill);
  At(id).hardware->KillProcess();
  TakeDown(At(id));
}

void Cluster::StopGracefully(NodeId id, std::function<void()> then) {
  Process& process = At(id).process;
  if (!process.step || process.is_stopping) return;
  process.is_stopping = true;
  world_.Narrate(Name(id) + " gets SIGTERM");
  process.after_stop = std::move(then);
  observers_.Notify(&ClusterObserver::OnSignalled, id);
  machine(id).loop().Post([&process] { process.server->Stop(); });
}

void Cluster::TakeDown(Machine& machine) {
  observers_.Notify(&ClusterObserver::OnNodeEnded, machine.id);
  machine.down_since = world_.now();
  // The node answers its requests when it is destroyed. The clients must not get these answers.
  Process remains = std::exchange(machine.process, {});
  remains.server.reset();
  remains.platform.reset();
  const LogImage old_log = remains.replaces ? machine.storage->IssuedLog() : LogImage();
  const bool is_replaced = machine.storage->Close();
  observers_.Notify(&ClusterObserver::OnDied, machine.id,
                    (is_replaced ? old_log : machine.storage->IssuedLog()).ToContents());
  if (is_replaced) OnReplaced(machine, remains.replaces.value());
}

}  // namespace metasrv::sim
