#include "sim/runs/options_draw.h"

#include <algorithm>
#include <array>
#include <string>

#include "sim/actors/faults/framework/all_faults.h"
#include "sim/base/option_draws.h"

namespace metasrv::sim {
namespace {

constexpr Distribution kElsewhere = {.on_ppm = 0};

void DeriveFromTable(OptionDraws& draw, RunOptions& o) {
#define OPTION(name, value, drawn) o.name = draw.Take(#name, drawn, o.name);
#include "sim/base/option_table.inc"
#undef OPTION
}

void DeriveCluster(OptionDraws& draw, RunOptions& o) {
  o.learners = o.nodes >= 4 ? draw.Maybe("learners", 150'000, 1, 1) : 0;
  // In that import every node is a voter.
  o.shared_terms = o.import_like != 0 && o.learners == 0 ? draw.Maybe("shared_terms", 500'000, 1, 1) : 0;
  o.election_min_ms = o.heartbeat_ms * draw.Between("election_min_ms", 3, 5);
  o.election_max_ms = o.election_min_ms * 3 / 2 + draw.Between("election_max_ms", 0, o.election_min_ms);
  if (draw.Chance("log_cache_items", 350'000)) {
    o.log_cache_items = draw.Pick("log_cache_items", std::array<std::uint64_t, 4>{0, 1, 4, 32});
    o.apply_bytes_max = draw.Between("apply_bytes_max", 1, 2000);
  }
  if (draw.Chance("pending_max", 200'000)) {
    o.pending_writes_max = draw.Between("pending_writes_max", 10, 30);  // every node asks for something as well
    o.pending_bytes_max = draw.Between("pending_bytes_max", 500, 5000);
  }
  if (draw.Chance("keep_for_peers_bytes.ample", 150'000)) o.keep_for_peers_bytes = kAmpleLogBytes;
  o.snapshot_stall_ms = o.heartbeat_ms * draw.Between("snapshot_stall_ms", 10, 40);
  // What was collected is kept for longer than the largest pieces are apart.
  constexpr std::uint64_t kMixedChunks = 2;
  const std::uint64_t piece_ms =
      kMixedChunks * o.snapshot_chunk_bytes * 1000 / std::max<std::uint64_t>(o.snapshot_rate_bytes, 1);
  if (o.snapshot_rate_bytes > 0) o.snapshot_pin_ms = std::max(o.snapshot_pin_ms, 2 * piece_ms);
}

void DeriveLatencies(OptionDraws& draw, RunOptions& o) {
  o.sync_max_us = o.sync_min_us + draw.Pick("sync_max_us", std::array<std::uint64_t, 4>{100, 1000, 5000, 20000});
  o.delay_max_us =
      o.delay_min_us + draw.Pick("delay_max_us", std::array<std::uint64_t, 5>{200, 1000, 3000, 8000, 20000});
}

void DerivePeers(OptionDraws& draw, RunOptions& o) {
  if (o.peer_streams == 0) return;
  o.fault_ms = draw.Between("fault_ms", 1000, 6000);  // a second costs half as much again as with packets
  o.peer_piece_bytes =
      draw.Pick("peer_piece_bytes", std::array<std::uint64_t, 6>{300, 1500, 65536, 65536, 65536, 65536});
  o.peer_secret = draw.Maybe("peer_secret", 200'000, 1, 1);
  o.peer_buffer_bytes = draw.Pick("peer_buffer_bytes", std::array<std::uint64_t, 3>{2000, 262'144, 262'144});
  o.peer_window_bytes = draw.Take("peer_window_bytes", SometimesWide(400'000, 1000, 30'000));
  // Messages wait in the queue only behind a closed window.
  if (o.peer_window_bytes != 0 && draw.Chance("peer_queue_bytes", 600'000)) {
    o.peer_queue_bytes = draw.Take("peer_queue_bytes.small", SometimesWide(1'000'000, 1000, 10'000));
  }
  if (draw.Chance("peer_ways", 100'000)) o.peer_ways = 2;
  if (draw.Chance("peer_calls_max", 200'000)) o.peer_calls_max = draw.Between("peer_calls_max", 3, 30);
}

// In some runs related options rise together: bugs that survive independent draws sit where several of them meet.
void DeriveTheme(OptionDraws& draw, RunOptions& o) {
  constexpr std::uint64_t kThemes = static_cast<std::uint64_t>(Theme::kCount);
  const std::uint64_t theme = draw.Between("theme", 0, 2 * kThemes);
  o.theme = theme < kThemes ? theme : 0;
  const auto small_logs = [&] {
    o.snapshot_logs = draw.Pick("theme.snapshot_logs", std::array<std::uint64_t, 3>{4, 8, 16});
    o.keep_logs = draw.Pick("theme.keep_logs", std::array<std::uint64_t, 3>{0, 0, 2});
    o.keep_for_peers_bytes = 0;
  };
  switch (static_cast<Theme>(o.theme)) {
    case Theme::kSnapshots:
      small_logs();
      o.snapshot_chunk_bytes = draw.Pick("theme.snapshot_chunk_bytes", std::array<std::uint64_t, 3>{64, 256, 1 << 20});
      break;
    case Theme::kDisks: small_logs(); break;
    case Theme::kLeases: o.lease = 1; break;
    case Theme::kMemberships:
      o.join_under_faults = draw.Between("theme.join_under_faults", 0, 1);
      // Then they mostly come with a state.
      if (draw.Chance("theme.small_logs", 500'000)) small_logs();
      break;
    case Theme::kLeaderships:
    case Theme::kNone:
    case Theme::kCount: return;
  }
  o.nodes = std::max<std::uint64_t>(o.nodes, 3);
  // Two voters have rules of their own for removals and for lost disks.
  const bool has_pairs =
      static_cast<Theme>(o.theme) == Theme::kMemberships || static_cast<Theme>(o.theme) == Theme::kDisks;
  if (has_pairs && o.nodes == 3 && draw.Chance("theme.pair", 350'000)) o.nodes = 2;
}

constexpr std::uint32_t kThemePpm = 600'000;  // how likely a fault is at least in runs of its theme

// Members come and go and lose their disks, and recurring faults strike again before the cluster has recovered.
Distribution InFrenzy(OptionDraws& draw, const FaultKind& kind, Distribution rate) {
  if (kind.BelongsTo(Theme::kMemberships) || kind.BelongsTo(Theme::kDisks)) {
    rate.on_ppm = std::max(rate.on_ppm, kThemePpm);
  }
  const std::string name(kind.rate().name);
  if (!name.ends_with("_every_ms") || !draw.Chance(name + ".frenzy", 500'000)) return rate;
  return Sometimes(rate.on_ppm, (rate.low + 3) / 4, rate.low);
}

void DeriveFaults(OptionDraws& draw, RunOptions& o) {
  const bool is_frenzy = draw.Chance("frenzy", 50'000);
  for (const FaultKind* kind : AllFaults()) {
    Distribution rate = kind->rate().drawn;
    if (kind->BelongsTo(static_cast<Theme>(o.theme))) rate.on_ppm = std::max(rate.on_ppm, kThemePpm);
    if (is_frenzy) rate = InFrenzy(draw, *kind, rate);
    o.faults.Set(kind->rate().name, draw.Take(kind->rate().name, rate));
    if (!o.faults.IsOn(*kind)) continue;
    for (const FaultOption& option : std::span(kind->options).subspan(1)) {
      if (!option.name.empty()) o.faults.Set(option.name, draw.Take(option.name, option.drawn));
    }
  }
}

// Only some runs strain the client port, because small buffers slow the clients down, and other faults need their load.
bool StrainsApi(OptionDraws& draw) { return draw.Chance("api", 200'000); }

void DeriveApi(OptionDraws& draw, RunOptions& o) {
  o.api_room_bytes = draw.Pick("api_room_bytes", std::array<std::uint64_t, 3>{50, 1000, 65536});
  if (!StrainsApi(draw)) {
    // A slow watcher falls behind only after the port has buffered this much for it.
    if (o.watch_slow_ppm != 0) o.api_room_bytes = 50;
    return;
  }
  o.api_memory_bytes = draw.Take("api_memory_bytes", SometimesWide(250'000, 3000, 30'000));
  o.api_tool_ppm = o.peer_streams != 0 ? draw.Maybe("api_tool_ppm", 700'000, 100'000, 500'000) : 0;
  if (o.api_tool_ppm != 0) {  // the raft port has its own code for lists and their expiry
    o.weight_list += 6;
    o.weight_ttl += 6;
  }
  o.api_piece_bytes = draw.Pick("api_piece_bytes", std::array<std::uint64_t, 4>{1, 30, 1000, 65536});
  // A run with single bytes takes as long as ten others.
  if (o.api_piece_bytes == 1 && draw.Chance("api_piece_bytes.more", 800'000)) o.api_piece_bytes = 12;
  o.api_buffer_bytes = draw.Pick("api_buffer_bytes", std::array<std::uint64_t, 3>{100, 5000, 262'144});
  o.api_answers_bytes = draw.Pick("api_answers_bytes", std::array<std::uint64_t, 3>{2000, 5000, 64 << 20});
}

void DeriveNarrowWatches(OptionDraws& draw, RunOptions& o) {
  if (!StrainsApi(draw) || !draw.Chance("narrow_watches", 250'000)) return;
  // A first state leaves slowly, the node has no memory for what changes meanwhile, and the client waits to the end.
  o.api_buffer_bytes = 100;
  o.api_room_bytes = 50;
  o.watch_memory_bytes = 200;
  o.watch_life_max_ms = 0;
  o.watchers = 6;
}

// Exports and lists leave item by item, and no watch shares the port's budget with them.
void DeriveNarrowStreams(OptionDraws& draw, RunOptions& o) {
  if (!StrainsApi(draw) || !draw.Chance("narrow_streams", 200'000)) return;
  o.api_buffer_bytes = 100;
  o.api_room_bytes = 50;
  o.api_window_bytes = 200;
  o.weight_export = 3;
  o.weight_list += 6;
  o.watchers = 0;
}

// The limits of work shrink with the state, so that a few keys make a bulk entry and a hundred a long turn.
void DeriveWork(OptionDraws& draw, RunOptions& o) {
  if (!draw.Chance("small_work", o.weight_cascade != 0 ? 500'000 : 200'000)) return;
  o.loop_rows = draw.Between("loop_rows", 0, 12);
  o.batch_rows = draw.Between("batch_rows", 1, 24);
  // Few entries of a run exceed a row table, and only those reach the state through files.
  if (draw.Chance("small_work.spills", 600'000)) o.knobs.at("stores.bulk_table_bytes_max") = 1;
  o.mass_keys = draw.Maybe("mass_keys", 300'000, 60, 120);
  if (o.mass_keys == 0) return;
  o.weight_delete_prefix = 1;  // which also enables DeleteFirst
  o.api_room_bytes = 50;       // the reads of a turn may touch as many rows as fit into it
}

void DeriveArchive(OptionDraws& draw, RunOptions& o) {
  o.archive_survey_ms = o.archive_upload_ms * draw.Between("archive_survey_ms", 2, 8);
  o.archive_retention_ms = o.archive_full_ms + draw.Between("archive_retention_ms", 0, 5000);
  // A full backup takes longer than its interval.
  if (draw.Chance("archive_full_ms.short", 20'000)) {
    o.archive_full_ms = 10;
    o.archive_retention_ms = draw.Between("archive_retention_ms.short", 10, 50);
  }
}

// Two runs in five have production's limits.
void DeriveLimits(OptionDraws& draw, RunOptions& o) {
  const auto ppm =
      static_cast<std::uint32_t>(draw.Pick("limits", std::array<std::uint64_t, 5>{0, 0, 100'000, 200'000, 600'000}));
  o.knobs = DrawKnobs(draw, ppm);
  // Writing and tearing reserve files of production's size would take a fifth of a sweep's time.
  if (draw.Chance("small_reserve", 980'000))
    o.knobs.at("stores.reserve_file_bytes") = draw.Between("small_reserve", 1, 8192);
  const auto shrink = [&](std::string_view name, std::uint64_t& option, std::uint64_t low, std::uint64_t high) {
    if (draw.Chance(name, ppm / 2)) option = draw.Take(name, SometimesWide(1'000'000, low, high));
  };
  shrink("pending_reads_max", o.pending_reads_max, 2, 10);
  shrink("changes_max", o.changes_max, 1, 3);
  shrink("promote_rounds_max", o.promote_rounds_max, 1, 3);
  shrink("unapplied_entries_max", o.unapplied_entries_max, 2, 20);
  shrink("command_bytes_max", o.command_bytes_max, 150, 600);
  shrink("loop_bytes", o.loop_bytes, 50, 2000);
  shrink("batch_bytes", o.batch_bytes, 50, 2000);
  shrink("flush_bytes", o.flush_bytes, 200, 5000);
  shrink("snapshot_pause_ms", o.snapshot_pause_ms, 10, 1000);
  shrink("start_timeout_ms", o.start_timeout_ms, 4000, 15'000);
  shrink("watches_max", o.watches_max, 1, 3);
  shrink("top_calls", o.top_calls, 1, 3);
}

void DeriveAccess(OptionDraws& draw, RunOptions& o) {
  if (o.logins == 0) return;
  o.knobs.at("access.password_rounds") = 1;  // production's cost a tenth of a second for each start
  o.admin_login = draw.Between("admin_login", 0, 2);
  o.token_ttl_ms = draw.Maybe("token_ttl_ms", 300'000, 2000, 6000);
  o.peer_secret = draw.Chance("logins.peer_secret", 500'000) ? o.peer_streams : 0;
}

// Nothing that a node repeats by itself comes soon enough to hide a fault.
void MakeRepairsRare(OptionDraws& draw, RunOptions& o) {
  if (!draw.Chance("rare_repairs", 150'000)) return;
  o.scrub_ms = 0;
  o.checkpoint_interval = o.snapshot_logs = o.archive_full_entries = 1'000'000;
  o.archive_survey_ms = 15'000;
  o.archive_full_ms = o.archive_retention_ms = 3'600'000;
}

// Independent draws seldom bring the heaviest load and the highest rates of several faults together.
void MeetInExtremes(OptionDraws& draw, RunOptions& o) {
  if (!draw.Chance("storm", 40'000)) return;
  o.fault_ms = 3000;
  o.clients = 5;
  o.think_max_ms = 15;
  for (const FaultKind* kind : AllFaults()) {
    const FaultOption& rate = kind->rate();
    if (!o.faults.IsOn(*kind) || !draw.Chance(std::string(rate.name) + ".storm", 500'000)) continue;
    if (rate.name.ends_with("_every_ms")) o.faults.Set(rate.name, rate.drawn.low);
    if (rate.name.ends_with("_ppm")) o.faults.Set(rate.name, rate.drawn.high);
  }
}

// Some runs are dull, because some bugs hide behind chaos.
void Calm(OptionDraws& draw, RunOptions& o) {
  constexpr std::uint64_t kAll = static_cast<std::uint64_t>(FaultGroup::kCount);
  const std::uint64_t calm = draw.Between("calm", 0, 3 * kAll);
  for (std::uint64_t group = 0; group < kAll; ++group) {
    if (calm == group || calm == kAll) o.faults.SwitchOff(static_cast<FaultGroup>(group));
  }
}

// Most orders need a whole cluster, which long faults seldom leave.
void PerhapsMostlyDrill(OptionDraws& draw, RunOptions& o) {
  if (!draw.Chance("mostly_drill", 20'000)) return;
  o.fault_ms = 300;
  o.healing = static_cast<std::uint64_t>(Healing::kAll);
  o.drill_orders = 7;
  o.inspection = 1;
}

void SwitchOffStreamFaults(RunOptions& o) {
  for (const FaultKind* kind : AllFaults()) {
    if (kind->needs_streams) o.faults.Set(kind->rate().name, 0);
  }
}

void Prepare(OptionDraws& draw, RunOptions& o) {
  for (const FaultKind* kind : AllFaults()) {
    if (kind->prepare != nullptr && o.faults.IsOn(*kind)) kind->prepare(draw, o);
  }
}

// Slow clients load the same range, or its first half, in chunks of a few rows.
void PerhapsWatchAlike(OptionDraws& draw, RunOptions& o) {
  if (StrainsApi(draw) || o.watchers < 2) return;
  o.same_watches = draw.Maybe("same_watches", 100'000, 1, 1);
  if (o.same_watches == 0) return;
  o.watch_slow_ppm = 700'000;
  o.api_room_bytes = 50;
  o.watch_pause_max_ms = 100;
  o.watch_life_max_ms = 500;
  o.knobs.at("stores.first_chunk_bytes") = 1;
  o.knobs.at("stores.chunk_bytes_max") = draw.Between("stores.chunk_bytes_max", 1, 200);
}

void PerhapsLoseAllVolumes(OptionDraws& draw, RunOptions& o) {
  if (o.archive == 0 || o.restore != 0 || o.rollback != 0) return;
  o.if_empty = draw.Maybe("if_empty", 150'000, 1, 2);
  if (o.if_empty == 0) return;
  if (o.nodes > 1) o.lost_term = draw.Maybe("lost_term", 500'000, 1, 5);
  o.import_like = o.shared_terms = o.join_under_faults = 0;
  o.archive_keys = std::min<std::uint64_t>(o.archive_keys, 1);  // the first node must be able to read all objects
}

}  // namespace

RunOptions DeriveOptions(std::uint64_t seed) {
  OptionDraws draw(seed);
  RunOptions options;
  options.seed = seed;
  options.faults = FaultValues(AllFaults());
  DeriveFromTable(draw, options);
  DeriveCluster(draw, options);
  DeriveLatencies(draw, options);
  DerivePeers(draw, options);
  DeriveTheme(draw, options);
  DeriveFaults(draw, options);
  DeriveApi(draw, options);
  DeriveNarrowWatches(draw, options);
  DeriveNarrowStreams(draw, options);
  DeriveWork(draw, options);
  DeriveArchive(draw, options);
  DeriveLimits(draw, options);
  DeriveAccess(draw, options);
  PerhapsWatchAlike(draw, options);
  MakeRepairsRare(draw, options);
  MeetInExtremes(draw, options);
  Calm(draw, options);
  PerhapsMostlyDrill(draw, options);
  if (options.peer_streams == 0) SwitchOffStreamFaults(options);
  Prepare(draw, options);
  // Without an archive, the cluster cannot tell a rollback from a power cut.
  if (options.archive != 0 && options.restore == 0) options.rollback = draw.Maybe("rollback", 150'000, 1, 1);
  PerhapsLoseAllVolumes(draw, options);
  if (options.nodes > 1) {
    options.bootstrap_if_empty = draw.Maybe("bootstrap_if_empty", options.if_empty != 0 ? 500'000 : 150'000, 1, 1);
  }
  if (options.disaster == 0) options.ordinary_events = draw.Maybe("ordinary_events", 20'000, 2, 4);
  return options;
}

}  // namespace metasrv::sim
