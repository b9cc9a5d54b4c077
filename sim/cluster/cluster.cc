// The processes of a cluster: how they start, exit and go down.
#include "sim/cluster/cluster.h"

#include <utility>

#include "common/check.h"
#include "sim/checkers/exit_check.h"
#include "sim/checkers/histories.h"
#include "sim/checkers/status_check.h"
#include "sim/cluster/restore.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kDrift("clock.drift");
constexpr io::DrawKind kSkew("clock.skew");
constexpr io::DrawKind kSeed("node.seed");
constexpr io::DrawKind kPowerCycle("node.power_cycle");
constexpr std::uint32_t kPowerCyclePpm = 300'000;

// Uniform in [-limit, limit].
std::int64_t Symmetric(io::Draws& draws, const io::DrawKind& kind, NodeId id, std::int64_t limit) {
  const auto drawn = draws.BetweenAt(kind, io::ActorOf(id), 0, 0, 2 * static_cast<std::uint64_t>(limit));
  return static_cast<std::int64_t>(drawn) - limit;
}

bool BlamesDisk(ExitReason reason) {
  return reason == ExitReason::kLogFailed || reason == ExitReason::kStateFailed || reason == ExitReason::kDiskStalled;
}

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

}  // namespace

Endpoint FirstEndpointOf(NodeId id) { return {"n" + std::to_string(id.value()), 28004}; }

Cluster::Cluster(io::World& world, const RunOptions& options, Histories& histories, Verdict& verdict, Probes& probes,
                 const Restored* restored)
    : world_(world),
      options_(options),
      histories_(histories),
      verdict_(verdict),
      probes_(probes),
      is_imported_(restored != nullptr || options.import_like != 0),
      network_(world),
      streams_(world, options.ToWorldFaults().streams),
      peers_(world, network_, options, verdict, probes),
      archive_(world, options, histories, verdict, probes),
      trace_(world) {
  network_.SetObserver(this);
  trace_.SetObserver([this](NodeId id, const TraceEvent& event) {
    JudgesOf(id).OnTrace(id, event);
    if (on_trace_) on_trace_(id, event);
  });
  for (std::uint64_t i = 0; i < options.nodes; ++i) nodes_.emplace_back(options.first_id + i);
  for (const NodeId id : nodes_) AddMachine(id, id).volume.directory.is_imported = is_imported_;
  if (restored != nullptr) {
    histories_.main().judges.OnRestored(*restored);
    histories_.Register(restored->membership.identity.cluster, histories_.main());
  }
  for (auto& [id, machine] : machines_) {
    if (restored != nullptr) {
      machine.storage->Import(restored->disks.at(id));
    } else if (is_imported_) {
      Import(machine);
    }
  }
}

Cluster::~Cluster() {
  for (auto& [id, machine] : machines_) {
    if (machine.process.node) machine.hardware->Crash();
    if (machine.process.api) machine.process.api->Close();
    if (machine.process.peers) machine.process.peers->Close();
    machine.process.archive.reset();
    machine.process.node.reset();
    machine.process.peers.reset();
    machine.process.api.reset();
    machine.process.charged_store.reset();
    machine.storage->Close();
  }
}

Cluster::Machine& Cluster::AddMachine(NodeId id, NodeId node) {
  io::Faults faults = options_.ToWorldFaults();
  faults.clock.drift_ppm = static_cast<std::int32_t>(Symmetric(world_.draws(), kDrift, id, faults.clock.drift_ppm));
  faults.clock.wall_skew_millis = Symmetric(world_.draws(), kSkew, id, faults.clock.wall_skew_millis);
  Machine& machine = machines_[id];
  machine.id = id;
  machine.volume.directory = {.machine = id, .node = node};
  machine.hardware = std::make_unique<io::SimMachine>(world_, network_, id, FirstEndpointOf(id), faults);
  const auto on_step = [this, id](DiskStep step) {
    if (on_disk_step_) on_disk_step_(id, step);
  };
  machine.storage = std::make_unique<Storage>(
      StorageContext{world_, {options_.segment_bytes, options_.table_bytes, engine_images_}, verdict_, probes_},
      *machine.hardware,
      Storage::Listener{on_step,
                        {[this, &machine](const io::LogBatch& batch) { OnLogIssued(machine, batch); },
                         [this, id] { JudgesOf(id).OnLogDurable(id); }, [this, id] { JudgesOf(id).OnLogFailed(id); }},
                        [this, id](LogId last, std::uint64_t sum, bool installed) {
                          JudgesOf(id).OnState(id, last, sum, installed);
                        }});
  ids_.push_back(id);
  return machine;
}

bool Cluster::LearnsOnly(NodeId id) const {
  return NodeOf(id).value() >= options_.first_id + options_.nodes - options_.learners;
}

// --- Starting

void Cluster::Start(NodeId id) {
  Machine& machine = At(id);
  if (Running(id) || machine.keep_down || verdict_.failed()) return;
  Launch(machine, supervisor_->Configure(id));
}

void Cluster::Launch(Machine& machine, const node::NodeOptions& options) {
  const NodeId id = machine.id;
  machine.hardware->PowerOn();
  if (!OpenStores(machine)) return;
  CreateNode(machine, options);
  if (!Running(id)) return;
  node::Node& node = *machine.process.node;
  node.SetChangeHook([this, id](const sm::Applied& applied) {
    if (applied.bulk_changes) probes_.Hit(Probe::k_bulk_entry);
    world_.OffLoop([&] { JudgesOf(id).OnApplied(id, applied); });
  });
  node.SetInstallHook([this, &machine, &node](const LogId&) {
    CheckStatus(machine.id, node.status(), machine.storage->state(), verdict_);
  });
  JudgesOf(id).OnRunning(id, node.raft(), machine.hardware->clock(), *machine.storage);
  node.Start();
  machine.process.archive = archive_.Launch(id, *machine.hardware, node, *machine.process.trace);
  machine.process.api = std::make_unique<ApiPort>(world_, streams_, *machine.hardware, node, *machine.process.aside,
                                                  options_, histories_, api_ledger_, verdict_);
  if (machine.process.peers) machine.process.peers->Listen(machine.process.api->context());
  node.JoinAndRegister([](const std::string&) {},
                       [this, &machine](const std::expected<void, node::Exit>& result) {
                         if (!machine.hardware->running()) return;
                         result ? OnStarted(machine) : OnExit(machine.id, result.error());
                       });
}

bool Cluster::OpenStores(Machine& machine) {
  const NodeId id = machine.id;
  Storage& storage = *machine.storage;
  if (!storage.Open()) {
    machine.hardware->Crash();
    if (verdict_.failed()) return false;
    probes_.Hit(Probe::k_damaged_log_refused);
    supervisor_->OnCorruptLog(id);
    return false;
  }
  std::optional<Judges::StateSeen> state;
  if (const auto last = storage.state().last_applied()) {
    const bool is_marked = sm::ReadQuarantine(storage.state()).has_value();
    state.emplace(Judges::StateSeen{*last, storage.state().row_sum(), is_marked});
  }
  JudgesOf(id).OnOpened(id, Incarnation(id), storage.IssuedLog().ToContents(), state);
  return true;
}

void Cluster::CreateNode(Machine& machine, const node::NodeOptions& options) {
  const NodeId id = machine.id;
  Process& process = machine.process;
  io::SimMachine& hardware = *machine.hardware;
  process.trace = std::make_unique<Trace>(trace_, id);
  process.charged_store =
      std::make_unique<ChargedStateStore>(machine.storage->state(), id, CostsOf(options_), world_, verdict_);
  process.aside = std::make_unique<io::SimAside>(world_, hardware.loop().actor());
  process.background = std::make_unique<io::SimAside>(world_, hardware.loop().actor());
  const auto on_fatal = [this, id](const node::Exit& exit) {
    probes_.Hit(Probe::k_node_fatal);
    JudgesOf(id).OnFailed(id);
    OnExit(id, exit);
  };
  if (options_.peer_streams != 0) process.peers = std::make_unique<PeerPort>(peers_, hardware);
  auto created = node::Node::Create(options, {hardware.clock(),
                                              hardware.loop(),
                                              transport(id),
                                              machine.storage->log(),
                                              *process.charged_store,
                                              *process.trace,
                                              world_.draws().RawAt(kSeed, io::ActorOf(id), Incarnation(id)),
                                              on_fatal,
                                              {},
                                              process.aside.get(),
                                              process.background.get()});
  if (!created) return verdict_.Broken(kRestartable, Name(id) + ": " + created.error().detail);
  process.node = std::move(*created);
}

void Cluster::OnStarted(Machine& machine) {
  Volume& volume = machine.volume;
  if (volume.directory.is_moved && histories_.InMain(machine.id)) {
    probes_.Hit(volume.directory.is_copy ? Probe::k_copy_taken_in : Probe::k_moved_node_counted);
  } else if (!volume.has_served) {
    probes_.Hit(machine.old_disk ? Probe::k_voter_refilled : Probe::k_node_joined);
  }
  machine.process.is_ready = volume.has_served = true;
  volume.directory.is_moved = volume.directory.is_copy = false;
  volume.directory.partner.reset();
  volume.frozen_end.reset();
}

// --- Exiting

void Cluster::Soon(NodeId id, std::function<void()> task) {
  world_.After(Duration(), [this, id, incarnation = Incarnation(id), task = std::move(task)] {
    if (Running(id) && Incarnation(id) == incarnation) task();
  });
}

void Cluster::OnExit(NodeId id, const node::Exit& exit) {
  if (exit.reason == ExitReason::kStopped) return;
  world_.Note(Name(id) + " exits: " + exit.text);
  const Branch& branch = histories_.Of(id);
  const io::SimDisk& disk = At(id).hardware->disk();
  CheckExit(exit,
            {.directory = DirectoryOf(id),
             .memberships = histories_.main().judges.Memberships(),
             .has_disk_error = disk.has_failed(),
             .has_no_space = disk.has_run_out_of_space(),
             .has_client_data = !branch.judges.history().versions().empty()},
            verdict_);
  Soon(id, [this, id, exit] { EndProcess(id, exit); });
}

void Cluster::EndProcess(NodeId id, const node::Exit& exit) {
  // After a disk error the operator may cut the power, or only start the process again.
  BlamesDisk(exit.reason) && world_.draws().Chance(kPowerCycle, io::ActorOf(id), kPowerCyclePpm) ? Crash(id) : Kill(id);
  if (exit.reason != ExitReason::kDiscard) return supervisor_->OnExit(id, exit.reason);
  // As the program does, in the same process.
  probes_.Hit(Probe::k_bootstrap_discarded);
  NoteEmptied(At(id));
  storage(id).Discard();
  node::NodeOptions options = supervisor_->Configure(id);
  options.single = false;
  options.join = {exit.join.value()};
  Launch(At(id), options);
}

// --- Going down

void Cluster::CountCrash(NodeId id) {
  probes_.Hit(Probe::k_node_crashed);
  if (Leader() == id) probes_.Hit(Probe::k_crash_leader);
  if (storage(id).PendingLogWrites() > 0) probes_.Hit(Probe::k_crash_lost_writes);
}

void Cluster::Crash(NodeId id) {
  if (!Running(id)) return;
  CountCrash(id);
  At(id).hardware->Crash();
  TakeDown(At(id));
}

void Cluster::Kill(NodeId id) {
  if (!Running(id)) return;
  probes_.Hit(Probe::k_process_kill);
  At(id).hardware->KillProcess();
  TakeDown(At(id));
}

void Cluster::Stop(NodeId id) {
  if (!Running(id) || world_.Paused(id)) return;
  probes_.Hit(Probe::k_graceful_stop);
  Find(id)->Stop();
  At(id).hardware->Shutdown();
  TakeDown(At(id));
}

void Cluster::StopGracefully(NodeId id, std::function<void()> then) {
  Process& process = At(id).process;
  if (!process.node || process.is_stopping || world_.Paused(id)) return;
  process.is_stopping = true;
  const bool led = Leader() == id;
  if (led) probes_.Hit(Probe::k_stop_hand_over);
  const auto later = [this, id](std::function<void()> next) {
    return [this, id, next = std::move(next)] { Soon(id, next); };
  };
  const auto stop = later([this, id, &process, then = std::move(then)] {
    if (process.peers && !world_.Paused(id)) return CloseRaftPort(id, then);
    Stop(id);
    if (!process.node) return then();
    process.is_stopping = false;  // it is paused, and the operator does not wait for it
  });
  const auto close_port = later([this, &process, stop] {
    if (options_.api == 0) return stop();
    process.node->StopWatches();
    process.api->SayGoodbye(stop);
  });
  process.node->HandOver(later([this, id, &process, led, close_port] {
    if (led && Leader() != id) probes_.Hit(Probe::k_stop_handed_over);
    process.archive ? process.archive->archiver.Drain(close_port) : close_port();
  }));
}

void Cluster::CloseRaftPort(NodeId id, std::function<void()> then) {
  Find(id)->Stop();
  At(id).process.peers->Drain([this, id, then = std::move(then)] {
    Soon(id, [this, id, then] {
      world_.Paused(id) ? Kill(id) : Stop(id);
      then();
    });
  });
}

void Cluster::TakeDown(Machine& machine) {
  Process& process = machine.process;
  JudgesOf(machine.id).OnFailed(machine.id);
  // The node answers its requests when it is destroyed. The clients must not get these answers.
  std::unique_ptr<ApiPort> port = std::exchange(process.api, nullptr);
  if (port) port->Close();
  std::unique_ptr<PeerPort> peers = std::exchange(process.peers, nullptr);
  if (peers) peers->Close();
  std::unique_ptr<node::Node> remains = std::exchange(process.node, nullptr);
  process.is_ready = process.is_stopping = false;
  machine.down_since = world_.now();
  if (on_down_) on_down_(machine.id, Incarnation(machine.id));
  process.archive.reset();
  remains.reset();
  peers.reset();
  port.reset();
  process.charged_store.reset();
  machine.storage->Close();
  JudgesOf(machine.id).OnDied(machine.id, machine.storage->IssuedLog().ToContents());
}

// --- Observation and requests

std::optional<NodeId> Cluster::Leader() const {
  std::optional<NodeId> leader;
  Term highest;
  for (const auto& [id, machine] : machines_) {
    if (!machine.process.node || !machine.process.node->raft().leads() || !histories_.InMain(id)) continue;
    const Term term = machine.process.node->raft().term();
    if (leader && term < highest) continue;
    leader = id;
    highest = term;
  }
  return leader;
}

io::Transport& Cluster::transport(NodeId id) {
  const auto& peers = At(id).process.peers;
  return peers ? peers->transport() : machine(id).transport();
}

LogIndex Cluster::ReadableEnd(NodeId id) const { return EndOf(At(id).storage->state().last_applied()); }

void Cluster::Write(NodeId id, pb::Command command, std::function<void(const node::Outcome&)> done) {
  CHECK(Running(id));
  const std::uint32_t incarnation = Incarnation(id);
  machine(id).loop().Post([this, id, incarnation, command = std::move(command), done = std::move(done)]() mutable {
    const Instant begun = machine(id).clock().Now();
    Find(id)->Write(std::move(command), [this, id, incarnation, begun, done = std::move(done)](const auto& result) {
      if (!Running(id) || Incarnation(id) != incarnation) return;
      const bool wrote_it = result.entry && !result.forwarded_to;
      if (wrote_it) JudgesOf(id).OnWritten(id, begun, machine(id).clock().Now(), result.entry->index);
      done(result);
    });
  });
}

void Cluster::Read(NodeId id, std::function<void(const node::ReadResult&)> done) {
  CHECK(Running(id));
  machine(id).loop().Post([this, id, incarnation = Incarnation(id), done = std::move(done)]() mutable {
    Find(id)->Read([this, id, incarnation, done = std::move(done)](const auto& result) {
      if (Running(id) && Incarnation(id) == incarnation) world_.OffLoop([&] { done(result); });
    });
  });
}

void Cluster::Export(NodeId id, std::function<void(node::ExportSource)> done) {
  CHECK(Running(id));
  machine(id).loop().Post([this, id, done = std::move(done)] {
    node::ExportSource source = Find(id)->Export();
    world_.OffLoop([&] { done(std::move(source)); });
  });
}

}  // namespace metasrv::sim
