#include "sim/base/options.h"

#include <array>
#include <charconv>

#include "common/result.h"

namespace metasrv::sim {
namespace {

struct Field {
  std::string_view name;
  std::uint64_t RunOptions::*member;
};

constexpr std::array kFields = {
#define OPTION(name, value, drawn) Field{#name, &RunOptions::name},
#include "sim/base/option_table.inc"
#undef OPTION
};
constexpr std::string_view kOrder = "do";

}  // namespace

const char* ToString(Healing healing) {
  switch (healing) {
    case Healing::kAll: return "all";
    case Healing::kCoreDead: return "core, the others dead";
    case Healing::kCoreDeaf: return "core, the others deaf";
    case Healing::kCoreMute: return "core, the others mute";
    case Healing::kCount: break;
  }
  return "?";
}

std::vector<std::string> Describe(const RunOptions& options) {
  std::vector<std::string> lines;
  for (const Field& field : kFields) {
    lines.push_back(std::string(field.name) + "=" + std::to_string(options.*field.member));
  }
  for (const auto* values : {&options.faults.all(), &options.knobs}) {
    for (const auto& [name, value] : *values) lines.push_back(std::string(name) + "=" + std::to_string(value));
  }
  for (const ManualFault& order : options.orders) lines.push_back(std::string(kOrder) + "=" + ToString(order));
  return lines;
}

std::expected<void, std::string> Override(RunOptions& options, std::string_view assignment) {
  const auto equals = assignment.find('=');
  if (equals == std::string_view::npos)
    return std::unexpected("not of the form name=value: " + std::string(assignment));
  const std::string_view name = assignment.substr(0, equals);
  const std::string_view text = assignment.substr(equals + 1);
  if (name == kOrder) {
    ASSIGN_OR_RETURN(const auto order, ParseManualFault(text));
    options.orders.push_back(order);
    return {};
  }
  std::uint64_t value = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), value);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size()) {
    return std::unexpected("not a number: " + std::string(text));
  }
  for (const Field& field : kFields) {
    if (field.name != name) continue;
    options.*field.member = value;
    return {};
  }
  if (const auto knob = options.knobs.find(name); knob != options.knobs.end()) {
    knob->second = value;
    return {};
  }
  if (!options.faults.Has(name)) return std::unexpected("no such option: " + std::string(name));
  options.faults.Set(name, value);
  return {};
}

node::NodeOptions RunOptions::ToNodeOptions(NodeId id) const {
  node::NodeOptions result;
  result.raft.id = id;
  result.raft.heartbeat_interval = Millis(heartbeat_ms);
  result.raft.election_timeout_min = Millis(election_min_ms);
  result.raft.election_timeout_max = Millis(election_max_ms);
  result.raft.promise_max = result.raft.election_timeout_min * TimingSpread() / 5;
  result.raft.window_bytes_min = window_bytes_min;
  result.raft.append_entries_max = append_entries_max;
  result.raft.append_bytes_max = append_bytes_max;
  result.raft.inflight_max = inflight_max;
  result.raft.inflight_bytes_max = inflight_bytes_max;
  result.raft.log_cache.items_max = log_cache_items;
  result.raft.apply_bytes_max = apply_bytes_max;
  result.raft.uncommitted_bytes_max = uncommitted_bytes_max;
  result.raft.unapplied_entries_max = unapplied_entries_max;
  result.raft.changes_max = changes_max;
  result.raft.promote_rounds_max = static_cast<unsigned>(promote_rounds_max);
  result.raft.lease = lease != 0;
  result.raft.clock_drift_bound_ppm = static_cast<std::uint32_t>(lease_drift_ppm);
  result.apply_aside_bytes = apply_aside_bytes;
  result.loop_work = {loop_rows, loop_bytes};
  result.batch_work = {batch_rows, batch_bytes};
  result.command_bytes_max = command_bytes_max;
  result.reply_bytes_max = knobs.at("sm.reply_bytes_max");
  result.pending_reads_max = pending_reads_max;
  result.pending_changes_max = 2 * changes_max;
  result.wait_leader_timeout = Millis(start_timeout_ms);
  result.flush_bytes = flush_bytes;
  result.snapshot_pause = Millis(snapshot_pause_ms);
  result.watch.watches_max = watches_max;
  result.pending_writes_max = pending_writes_max;
  result.pending_bytes_max = pending_bytes_max;
  result.leader_wait = Millis(leader_wait_ms);
  result.write_timeout = Millis(write_timeout_ms);
  result.watch.buffer_bytes = watch_buffer_bytes;
  result.watch.memory_bytes = watch_memory_bytes;
  result.snapshot_logs_since_last = snapshot_logs;
  result.max_applied_log_to_keep = keep_logs;
  result.keep_log_bytes = keep_log_bytes;
  result.keep_for_peers_bytes = keep_for_peers_bytes;
  result.keep_for_archive_bytes = archive != 0 ? archive_keep_bytes : 0;
  result.snapshot_chunk_bytes = snapshot_chunk_bytes * (mixed_chunks != 0 && id.value() % 2 == 0 ? 2 : 1);
  result.checkpoint_interval = checkpoint_interval;
  result.state_scrub_interval = Millis(scrub_ms);
  result.busy_write_gap = Duration::Millis(50);
  result.snapshot_rate_bytes = snapshot_rate_bytes;
  result.snapshot_stall = Millis(snapshot_stall_ms);
  result.snapshot_pin_keep = Millis(snapshot_pin_ms);
  result.bootstrap_delay = node::kBootstrapDelay;
  // What Databend notices depends on production's timeouts. Other runs are too short to reach them.
  if (ordinary_events != 0) return result;
  result.catch_up_timeout = result.write_timeout;
  result.raft.promote_timeout = Duration::Seconds(2);
  result.raft.farewell_timeout = Duration::Seconds(2);
  result.disk_hand_over_pause = result.raft.election_timeout_min * 4;
  result.disk_check_interval = result.raft.election_timeout_min / 2;
  return result;
}

io::Faults RunOptions::ToWorldFaults() const {
  io::Faults world;
  world.network.delay_min = Duration::Micros(static_cast<std::int64_t>(delay_min_us));
  world.network.delay_max = Duration::Micros(static_cast<std::int64_t>(delay_max_us));
  world.streams.piece_bytes_max = api_piece_bytes;
  world.streams.buffer_bytes = api_buffer_bytes;
  world.disk.sync_min = Duration::Micros(static_cast<std::int64_t>(sync_min_us));
  world.disk.sync_max = Duration::Micros(static_cast<std::int64_t>(sync_max_us));
  world.disk.flush_max = Duration::Micros(static_cast<std::int64_t>(flush_max_us));
  for (const FaultKind* kind : faults.kinds()) {
    if (kind->shape != nullptr && faults.IsOn(*kind)) kind->shape(faults, world);
  }
  return world;
}

}  // namespace metasrv::sim
