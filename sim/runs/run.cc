#include "sim/runs/run.h"

#include <google/protobuf/stubs/logging.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "common/prng.h"
#include "sim/runs/experiment.h"
#include "sm/knobs.h"

namespace metasrv::sim {
namespace {

// The options of the cluster that is restored from a backup.
RunOptions AfterRestore(const RunOptions& options) {
  RunOptions after = options;
  after.seed = MixHash(options.seed, options.restore);
  after.learners = after.shared_terms = 0;
  if (options.restore_nodes != 0) {
    after.nodes = options.restore_nodes;
    after.first_id = kFirstNewNodeId;
  }
  return after;
}

// Two clusters, one after the other, as one run.
RunResult Joined(const RunResult& before, RunResult after) {
  after.digest = MixHash(before.digest, after.digest);
  after.checkpoints.insert(after.checkpoints.begin(), before.checkpoints.begin(), before.checkpoints.end());
  after.events += before.events;
  after.simulated = after.simulated + before.simulated;
  after.probes.Add(before.probes);
  return after;
}

RunResult RunWithRestore(const RunOptions& options, const RunExtras& extras) {
  // What a schedule fixes or a recording keeps is the restored cluster's.
  RunExtras of_first = extras;
  of_first.schedule = {};
  of_first.record = io::Recording::kNone;
  RunResult before;
  std::optional<Backup> backup;
  {
    RunOptions without_orders = options;  // they are for the cluster that people see
    without_orders.orders.clear();
    Experiment first(without_orders, of_first);
    backup = first.RunUntilBackup();
    before = first.Result();
  }
  if (!backup || before.failure) return before;
  RunExtras of_second = extras;
  if (extras.until_event != 0) of_second.until_event = extras.until_event - before.events;
  Experiment second(AfterRestore(options), of_second, &*backup);
  return Joined(before, second.RunPhases());
}

// Both experiments are the same up to the moment of the snapshots.
RunResult RunWithRollback(const RunOptions& options, const RunExtras& extras) {
  io::SimBucket::Objects later_bucket;
  {
    RunExtras of_first = extras;
    of_first.until_event = 0;
    Experiment abandoned(options, of_first);
    later_bucket = abandoned.RunUntilRollback();
    if (RunResult result = abandoned.Result(); result.failure) return result;
  }
  return Experiment(options, extras).RunPhases(&later_bucket);
}

// The first cluster has no faults: after a move or a fork, only an operator can tell which history is meant.
RunResult RunWithLoss(const RunOptions& options, const RunExtras& extras) {
  std::optional<LostCluster> lost;
  {
    RunOptions calm = options;
    calm.faults = {};
    calm.orders.clear();
    calm.seed = MixHash(options.seed, options.if_empty);
    Experiment first(calm, {});
    lost = first.RunUntilLoss();
    if (RunResult result = first.Result(); result.failure) return result;
  }
  return Experiment(options, extras).RunAfterLoss(*lost);
}

// Other faults ask the fault model, or need the checkers of a single history.
constexpr auto kFaultsOfDisasters = std::to_array<std::string_view>({"bridge",
                                                                     "bucket_damage",
                                                                     "bucket_errors",
                                                                     "bucket_full",
                                                                     "bucket_spoil",
                                                                     "clock_jump",
                                                                     "crash",
                                                                     "crash_after_append",
                                                                     "crash_after_win",
                                                                     "crash_all",
                                                                     "crash_in_install",
                                                                     "disk_slow",
                                                                     "drift",
                                                                     "duplicate",
                                                                     "halves",
                                                                     "isolate",
                                                                     "isolate_leader",
                                                                     "loss",
                                                                     "one_way",
                                                                     "pause",
                                                                     "reorder",
                                                                     "snapshot",
                                                                     "tail",
                                                                     "wall_skew"});

RunResult RunWithDisasters(RunOptions options, const RunExtras& extras) {
  options.restore = options.rollback = options.if_empty = 0;
  options.import_like = options.shared_terms = options.join_first = 0;
  options.restart_spread_ms = 1800;
  if (options.bootstrap_if_empty != 0) options.bootstrap_if_empty = kOnAllVoters;
  const bool had_few_epochs = std::exchange(sm::knobs.epochs_max, sm::Knobs().epochs_max) < sm::Knobs().epochs_max;
  for (const FaultKind* kind : options.faults.kinds()) {
    if (std::ranges::count(kFaultsOfDisasters, kind->name) == 0) options.faults.Set(kind->rate().name, 0);
  }
  RunResult result = Experiment(options, extras).RunDisasters();
  if (had_few_epochs) result.probes.Hit(Limit::kForgottenEpochs);
  return result;
}

// The nodes have production's timeouts and limits. The seed still decides the latencies, the clients' requests, the
// transport, leases, logins and the interval of snapshots.
RunOptions ForOrdinaryEvents(const RunOptions& drawn) {
  using O = RunOptions;
  RunOptions options;
  for (const auto kept : {&O::seed,
                          &O::ordinary_events,
                          &O::peer_streams,
                          &O::lease,
                          &O::logins,
                          &O::stop_wait_ms,
                          &O::snapshot_logs,
                          &O::delay_min_us,
                          &O::delay_max_us,
                          &O::sync_min_us,
                          &O::sync_max_us,
                          &O::flush_max_us,
                          &O::row_cost_us,
                          &O::keys,
                          &O::named_ppm,
                          &O::weight_txn,
                          &O::weight_kv_txn,
                          &O::weight_counter,
                          &O::weight_sequential,
                          &O::weight_get,
                          &O::weight_list,
                          &O::watch_pause_max_ms}) {
    options.*kept = drawn.*kept;
  }
  options.orders = drawn.orders;
  options.knobs.at("access.password_rounds") = 1;
  options.knobs.at("stores.reserve_file_bytes") = drawn.knobs.at("stores.reserve_file_bytes");
  options.nodes = drawn.nodes > 3 ? 5 : 3;
  options.fault_ms = 0;
  options.clients = 2;
  options.databend_clients = 7;
  options.think_max_ms = std::max<std::uint64_t>(drawn.think_max_ms, 120);
  options.watchers = 4;
  options.loop_rows = 100;
  options.batch_rows = 200;  // so that the deletions during a stall are bulk entries

  const node::NodeOptions production;
  const auto millis = [](Duration span) { return static_cast<std::uint64_t>(span.millis()); };
  options.heartbeat_ms = millis(production.raft.heartbeat_interval);
  options.election_min_ms = millis(production.raft.election_timeout_min);
  options.election_max_ms = millis(production.raft.election_timeout_max);
  options.leader_wait_ms = millis(production.leader_wait);
  options.write_timeout_ms = millis(production.write_timeout);
  options.snapshot_stall_ms = millis(production.snapshot_stall);
  options.append_entries_max = production.raft.append_entries_max;
  options.append_bytes_max = production.raft.append_bytes_max;
  options.window_bytes_min = production.raft.window_bytes_min;
  options.inflight_max = production.raft.inflight_max;
  options.keep_logs = production.max_applied_log_to_keep;
  options.keep_for_peers_bytes = production.keep_for_peers_bytes;
  options.table_bytes = production.flush_bytes;
  return options;
}

// A scenario has no faults and production's knobs, so that the preconditions of exact expectations hold by
// construction. The seed still decides the size, the features, the timeouts, the latencies and the clients' requests.
RunOptions ForScenario(const RunOptions& drawn) {
  using O = RunOptions;
  RunOptions options;
  for (const auto kept : {&O::seed,
                          &O::learners,
                          &O::import_like,
                          &O::join_first,
                          &O::bootstrap_if_empty,
                          &O::heartbeat_ms,
                          &O::election_min_ms,
                          &O::election_max_ms,
                          &O::stop_wait_ms,
                          &O::start_timeout_ms,
                          &O::apply_aside_bytes,
                          &O::snapshot_logs,
                          &O::keep_logs,
                          &O::checkpoint_interval,
                          &O::scrub_ms,
                          &O::leader_wait_ms,
                          &O::write_timeout_ms,
                          &O::lease,
                          &O::logins,
                          &O::admin_login,
                          &O::admin_apart,
                          &O::token_ttl_ms,
                          &O::debug_log,
                          &O::archive,
                          &O::peer_streams,
                          &O::peer_secret,
                          &O::peer_ways,
                          &O::sync_min_us,
                          &O::sync_max_us,
                          &O::flush_max_us,
                          &O::databend_clients,
                          &O::think_max_ms,
                          &O::keys,
                          &O::named_ppm,
                          &O::weight_cascade,
                          &O::weight_export,
                          &O::watch_slow_ppm,
                          &O::watch_buffer_bytes,
                          &O::api_room_bytes,
                          &O::api_impatient_ppm}) {
    options.*kept = drawn.*kept;
  }
  options.scenario = kOnlyScenario;
  options.knobs.at("access.password_rounds") = 1;
  options.knobs.at("stores.reserve_file_bytes") = drawn.knobs.at("stores.reserve_file_bytes");
  options.nodes = drawn.nodes == 1 ? 3 : drawn.nodes;
  options.archive_keys = std::min<std::uint64_t>(drawn.archive_keys, 1);
  options.archive_retention_ms = 3'600'000;
  options.fault_ms = 500;
  options.drill_orders = 1;
  options.healing = std::to_underlying(drawn.healing_mode() == Healing::kCoreDead ? Healing::kCoreDead : Healing::kAll);
  return options;
}

RunResult RunAlone(const RunOptions& options, const RunExtras& extras) {
  const ScopedKnobs knobs(options.knobs);
  if (options.ordinary_events != 0) return Experiment(options, extras).RunOrdinaryEvents();
  if (options.disaster != 0) return RunWithDisasters(options, extras);
  if (options.restore != 0) return RunWithRestore(options, extras);
  if (options.if_empty != 0) return RunWithLoss(options, extras);
  return options.rollback != 0 ? RunWithRollback(options, extras) : Experiment(options, extras).RunPhases();
}

}  // namespace

RunResult Run(const RunOptions& drawn, const RunExtras& extras) {
  const google::protobuf::LogSilencer quiet;  // about the malformed requests
  if (drawn.scenario == kOnlyScenario) {
    RunResult result = RunAlone(ForScenario(drawn), extras);
    result.recovery.reset();
    return result;
  }
  RunResult result = RunAlone(drawn.ordinary_events != 0 ? ForOrdinaryEvents(drawn) : drawn, extras);
  if (drawn.scenario == 0 || result.failure || extras.until_event != 0) return result;
  RunResult scenario = RunAlone(ForScenario(drawn), extras);
  // The result shows the cluster that has failed, and otherwise the one that has had faults.
  if (!scenario.failure) return Joined(scenario, std::move(result));
  scenario.recovery = result.recovery;
  return Joined(result, std::move(scenario));
}

}  // namespace metasrv::sim
