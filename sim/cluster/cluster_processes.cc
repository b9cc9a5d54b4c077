// Starts, stops and crashes the server processes of a simulated cluster, and handles their exits.
#include <algorithm>
#include <functional>
#include <utility>

#include "consensus/core.h"
#include "sim/checkers/process/exit_check.h"
#include "sim/checkers/process/status_check.h"
#include "sim/checkers/truth/histories.h"
#include "sim/cluster/cluster.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

using server::Step;

constexpr io::DrawKind kPowerCycle("node.power_cycle");
constexpr std::uint32_t kPowerCyclePpm = 300'000;
constexpr io::DrawKind kTiming("cluster.timing");
constexpr int kStopSecondsMax = 15;

bool BlamesDisk(ExitReason reason) {
  return reason == ExitReason::kLogFailed || reason == ExitReason::kStateFailed || reason == ExitReason::kDiskStalled;
}

// Returns the first entry that some follower lacks, or nullopt if this node does not lead. A follower counts only if it
// is in replicate mode and has responded within an election timeout.
std::optional<LogIndex> FirstMissing(const RaftCore& core, Instant now) {
  const auto* leader = std::get_if<Leader>(&core.role());
  if (leader == nullptr) return std::nullopt;
  LogIndex first = core.log().end();
  for (const auto& [id, progress] : leader->tracker.peers()) {
    const bool is_heard = progress.last_heard() + core.options().election_timeout_min >= now;
    if (is_heard && progress.mode() == Progress::Mode::kReplicate) first = std::min(first, progress.match_end());
  }
  return first;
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
  // Only the original machines count, because the `join` of a copy may name nothing but other copies.
  process.asks_peers_first = options.bootstrap_if_empty && Contains(nodes_, machine.id);
  process.started_at = machine.hardware->clock().Now();
  process.trace = std::make_unique<Trace>(trace_, machine.id);
  process.stop_check =
      std::make_unique<StopCheck>(machine.id, std::bind_front(&ArchiveCheck::ArchivedEnd, &archive_.check()), verdict_);
  process.audit = std::make_unique<AuditCheck>(machine.id, verdict_);
  process.retention = std::make_unique<LogRetention>(machine.id, options.snapshot_stall, verdict_);
  const auto on_job = [this, &machine](server::Lane lane) {
    const Duration delay = lane == server::Lane::kApply ? std::exchange(machine.process.apply_delay, {}) : Duration();
    return delay + (on_job_ ? on_job_(machine.id, lane) : Duration());
  };
  process.platform = std::make_unique<SimPlatform>(SimPlatform::Context{
      {world_, options_, *this, histories_, api_ledger_, verdict_, probes_, *process.audit, *process.stop_check},
      options_,
      *machine.hardware,
      *machine.storage,
      *process.trace,
      streams_,
      admin_.streams(),
      peers_,
      archive_,
      on_job,
      NodeOf(machine.id),
      declared_size_});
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
  const bool begins_stop = !IsStopStep(*process.step) && IsStopStep(step);
  process.step = step;
  if (begins_stop) AwaitEnd(machine, kStopSecondsMax);
  if (IsStopStep(step) && !process.failure) {
    process.stop_check->OnStep(step, process.server->archive(), machine.hardware->clock().Now());
  }
  if (step == Step::kRecover) OnStoresOpened(machine);
  if (step == Step::kServe) OnStarted(machine);
  if (step == Step::kStopNode) process.platform->OnTransportStopping();
  if (step == Step::kEnd) {
    world_.After(Duration(), [this, &machine, incarnation = Incarnation(machine.id)] {
      if (StepOf(machine.id) && Incarnation(machine.id) == incarnation) EndProcess(machine);
    });
  }
  if (on_step_) on_step_(machine.id, step);
}

void Cluster::OnTrace(Machine& machine, const TraceEvent& event) {
  if (machine.hardware->running()) ++machine.process.events[event.kind];
  if (event.kind == TraceKind::kRoleChanged && static_cast<RoleName>(event.b) == RoleName::kLeader) {
    world_.Narrate(Name(machine.id) + " leads in term " + std::to_string(event.a));
    if (machine.volume.is_unrecorded_import) probes_.Hit(Limit::kUnrecordedImport);
  }
  if (event.kind == TraceKind::kStarted) world_.OffLoop([&] { OnNodeStarted(machine); });
  ObserverOf(machine.id).OnTrace(machine.id, event);
  if (event.kind == TraceKind::kStopped && machine.hardware->running()) {
    const bool is_fatal = event.a != 0;
    if (is_fatal) {
      probes_.Hit(Probe::k_node_fatal);
    } else {
      machine.process.stop_check->OnNodeStopped();
    }
    ObserverOf(machine.id).OnFailed(machine.id);
  }
  if (event.kind == TraceKind::kPromoted && LearnsOnly(NodeId(event.a))) {
    verdict_.Broken(kLearnersStay, Name(machine.id) + " promotes " + Name(NodeId(event.a)));
  }
  if (event.kind == TraceKind::kApplied && machine.hardware->running()) CheckSetAside(machine);
  if (machine.hardware->running()) CheckRetention(machine, event);
  if (on_trace_) on_trace_(machine.id, event);
}

void Cluster::CheckRetention(Machine& machine, const TraceEvent& event) {
  const Instant now = machine.hardware->clock().Now();
  machine.process.retention->OnTrace(event, now);
  const bool had_free_space = machine.hardware->disk().space_change_count() == 0;
  if (event.kind != TraceKind::kLogPurged || !had_free_space || machine.process.node == nullptr) return;
  const RaftCore& core = machine.process.node->raft().core();
  LogRetention::Needs needs{.applied_end = EndOf(machine.storage->state().last_applied())};
  if (options_.keep_log_bytes >= kAmpleLogBytes) needs.applied_to_keep = options_.keep_logs;
  if (options_.keep_for_peers_bytes >= kAmpleLogBytes) needs.first_missing = FirstMissing(core, now);
  machine.process.retention->OnPurge(LogIndex(event.a), needs, now);
}

void Cluster::OnStoresOpened(Machine& machine) {
  Storage& storage = *machine.storage;
  std::optional<Judges::StateSeen> state;
  if (const auto last = storage.state().last_applied()) {
    const bool is_marked = sm::ReadQuarantine(storage.state()).has_value();
    state.emplace(Judges::StateSeen{*last, storage.state().row_sum(), is_marked});
  }
  NodeObserver& observer = ObserverOf(machine.id);
  const io::LogContents log = storage.IssuedLog().ToContents();
  if (!storage.lost_state() || storage.is_corrupt())
    return observer.OnOpened(machine.id, Incarnation(machine.id), log, state);
  observer.OnOpenedOutline(machine.id, Incarnation(machine.id), log, state, sm::MapReader(*storage.lost_state()));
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
    world_.OffLoop([&] { ObserverOf(id).OnApplied(id, applied); });
  });
  node.SetInstallHook([this, &machine, &node](const LogId&) {
    CheckStatus(machine.id, node.status(), machine.storage->state(), verdict_);
  });
  ObserverOf(id).OnRunning(id, node.raft(), machine.hardware->clock(), *machine.storage);
}

void Cluster::OnStarted(Machine& machine) {
  Volume& volume = machine.volume;
  if (volume.directory.is_moved && histories_.InMain(machine.id)) {
    probes_.Hit(volume.directory.is_copy ? Probe::k_copy_taken_in : Probe::k_moved_node_counted);
  } else if (!volume.has_served) {
    probes_.Hit(machine.old_disk ? Probe::k_voter_refilled : Probe::k_node_joined);
  }
  machine.process.is_ready = volume.has_served = true;
  volume.directory.is_moved = volume.directory.is_copy = volume.was_put_back = false;
  volume.directory.partner.reset();
  volume.frozen_end.reset();
}

// --- Exiting

void Cluster::OnFailure(Machine& machine, const node::Exit& exit) {
  world_.Note(Name(machine.id) + " exits: " + WithAdvice(exit.text, exit.remedy, {}));
  if (exit.restarts()) machine.process.replaces = exit.reason;
  machine.process.failure = exit;
  machine.errors.push_back(exit.text);
  machine.process.is_stopping = true;
  if (Running(machine.id)) return CheckExitOf(machine);
  if (!machine.storage->is_corrupt()) verdict_.Broken(kRestartable, Name(machine.id) + ": " + exit.text);
}

void Cluster::CheckExitOf(const Machine& machine) {
  const io::SimDisk& disk = machine.hardware->disk();
  const Branch& branch = histories_.Of(machine.id);
  // An import in the main history has been superseded by the cluster, which therefore has all of the import's writes.
  const bool is_old_import = machine.volume.directory.is_imported && histories_.InMain(machine.id);
  const LogIndex own_begin = branch.is_import ? branch.own_begin : LogIndex();
  const auto has_own_write = [own_begin](const auto& key) { return key.second.back().end > own_begin; };
  const Raft& raft = machine.process.node->raft();
  const Membership& own = raft.membership();
  CheckExit(
      *machine.process.failure,
      {.directory = DirectoryOf(machine.id),
       .memberships = histories_.main().checkers.Memberships(),
       .has_disk_error = disk.has_failed(),
       .has_no_space = disk.has_run_out_of_space(),
       .has_client_data = !is_old_import && std::ranges::any_of(branch.checkers.history().versions(), has_own_write),
       .is_voter_of_three_or_more =
           !own.IsJoint() && own.Voters().size() > 2 && RecordOf(own, NodeOf(machine.id)) == raft.incarnation()},
      verdict_);
  const bool exits_as_copy = machine.process.failure->reason == ExitReason::kCopy;
  if (verdict_.failed() && exits_as_copy && DirectoryOf(machine.id).is_moved) probes_.Hit(Limit::kMovedAsCopy);
}

// Fails the run if the stop takes too long. The timer runs on the process's own loop, so that time in which the process
// is paused does not count.
void Cluster::AwaitEnd(Machine& machine, int seconds_left) {
  if (seconds_left == 0) return verdict_.NotLive(kStopEnds, Name(machine.id) + " hangs");
  machine.hardware->loop().RunAt(machine.hardware->clock().Now() + Duration::Seconds(1),
                                 [this, &machine, seconds_left] { AwaitEnd(machine, seconds_left - 1); });
}

// Does what the real program does once the server has reached its last step.
void Cluster::EndProcess(Machine& machine) {
  const NodeId id = machine.id;
  const std::optional<node::Exit> failure = machine.process.failure;
  const std::function<void()> after_stop = machine.process.after_stop;
  const bool has_run = Running(id);
  // Check again, because the client port stayed open after the node decided to discard its directory.
  if (failure && failure->reason == ExitReason::kDiscard) CheckExitOf(machine);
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
  if (Leader() == id) probes_.Hit(Probe::k_crash_leader);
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
  const bool led = Leader() == id;
  if (led) probes_.Hit(Probe::k_stop_hand_over);
  process.after_stop = [this, led, then = std::move(then)] {
    if (led && Leader()) probes_.Hit(Probe::k_stop_handed_over);
    then();
  };
  machine(id).loop().Post([&process] { process.server->Stop(); });
}

void Cluster::TakeDown(Machine& machine) {
  ObserverOf(machine.id).OnFailed(machine.id);
  machine.down_since = world_.now();
  // The node answers its requests when it is destroyed. The clients must not get these answers.
  Process remains = std::exchange(machine.process, {});
  remains.server.reset();
  remains.platform.reset();
  const LogImage old_log = remains.replaces ? machine.storage->IssuedLog() : LogImage();
  const bool is_replaced = machine.storage->Close();
  ObserverOf(machine.id).OnDied(machine.id, (is_replaced ? old_log : machine.storage->IssuedLog()).ToContents());
  if (is_replaced) OnReplaced(machine, remains.replaces.value());
}

}  // namespace metasrv::sim
