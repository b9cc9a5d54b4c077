#include "sim/base/knobs.h"

#include <array>
#include <cstddef>

#include "archive/knobs.h"
#include "backup/knobs.h"
#include "ctl/offline/streams/knobs.h"
#include "io/knobs.h"
#include "json/knobs.h"
#include "net/knobs.h"
#include "node/knobs.h"
#include "restore/knobs.h"
#include "rpc/knobs.h"
#include "server/access/knobs.h"
#include "server/api/knobs.h"
#include "server/knobs.h"
#include "sim/model/model.h"
#include "sm/knobs.h"
#include "stores/knobs.h"

namespace metasrv::sim {
namespace {

struct Knob {
  std::string_view name;
  std::size_t* value;
  Distribution shrunk;                // values small enough for a run of a few hundred writes to reach
  std::uint64_t* in_model = nullptr;  // the model's copy, if the knob affects how entries are applied
};

constexpr Distribution Shrunk(std::uint64_t low, std::uint64_t high) {
  return {.low = low, .high = high, .is_log_scale = true};
}

constexpr auto kKnobs = std::to_array<Knob>({
    {"archive.page_objects", &archive::knobs.page_objects, Shrunk(1, 4)},
    {"archive.shipped_entries_max", &archive::knobs.shipped_entries_max, Shrunk(2, 16)},
    {"archive.decompress_bytes_max", &archive::knobs.decompress_bytes_max, Shrunk(16, 2000)},
    {"archive.scan_step_bytes", &archive::knobs.scan_step_bytes, Shrunk(500, 8000)},
    {"archive.request_batch_bytes", &archive::knobs.request_batch_bytes, Shrunk(1, 1000)},
    {"sm.epochs_max", &sm::knobs.epochs_max, Shrunk(6, 12)},
    {"replay.parsed_batch_bytes", &restore::knobs.parsed_batch_bytes, Shrunk(1, 2000)},
    {"replay.arena_bytes_max", &restore::knobs.arena_bytes_max, Shrunk(0, 2000)},
    {"replay.claimed_rows", &restore::knobs.claimed_rows, Shrunk(1, 4)},
    {"replay.prefetched_bytes_max", &restore::knobs.prefetched_bytes_max, Shrunk(1, 500)},
    {"replay.batch_entries", &restore::knobs.batch_entries, Shrunk(1, 4)},
    {"replay.batch_rows", &restore::knobs.batch_rows, Shrunk(1, 24)},
    {"replay.chunk_bytes", &restore::knobs.chunk_bytes, Shrunk(1, 2000)},
    {"backup.import_batch_bytes", &backup::knobs.import_batch_bytes, Shrunk(1, 2000)},
    {"backup.kept_buffer_bytes", &json::knobs.kept_buffer_bytes, Shrunk(64, 500)},
    {"backup.row_block_bytes", &backup::knobs.row_block_bytes, Shrunk(1, 2000)},
    {"backup.pending_blocks_max", &backup::knobs.pending_blocks_max, Shrunk(0, 2)},
    {"backup.loaded_file_bytes", &backup::knobs.loaded_file_bytes, Shrunk(1, 4000)},
    {"backup.read_bytes", &backup::knobs.read_bytes, Shrunk(1, 500)},
    {"backup.first_piece_bytes", &backup::knobs.initial_record_bytes, Shrunk(1, 200)},
    {"backup.short_request_bytes", &json::knobs.short_request_bytes, Shrunk(0, 200)},
    {"ctl.file_block_bytes", &ctl::knobs.file_block_bytes, Shrunk(64, 2000)},
    {"ctl.kept_line_bytes", &ctl::knobs.kept_line_bytes, Shrunk(64, 500)},
    {"ctl.held_bytes_max", &ctl::knobs.held_bytes_max, Shrunk(1, 2000)},
    {"ctl.compression_block_bytes", &ctl::knobs.compression_block_bytes, Shrunk(64, 2000)},
    {"ctl.decode_block_bytes", &ctl::knobs.decode_block_bytes, Shrunk(1, 100)},
    {"ctl.sink_batches_max", &ctl::knobs.sink_batches_max, Shrunk(1, 2)},
    {"stores.zeroed_blocks", &stores::knobs.zeroed_blocks, Shrunk(4, 16)},
    {"stores.log_window_bytes", &stores::knobs.log_window_bytes, OneOf(512, 1024, 4096)},
    {"stores.reserve_from_bytes", &stores::knobs.reserve_from_bytes, Shrunk(0, 8192)},
    {"stores.reserve_file_bytes", &stores::knobs.reserve_file_bytes, Shrunk(1, 8192)},
    {"stores.free_files_max", &stores::knobs.free_files_max, Shrunk(1, 2)},
    {"io.large_folder_entries", &io::knobs.large_folder_entries, Shrunk(1, 4)},
    {"io.read_ahead_max", &io::knobs.read_ahead_max, Shrunk(4, 16)},
    {"stores.non_blocking_skips_max", &stores::knobs.non_blocking_skips_max, Shrunk(0, 4)},
    {"stores.skips_without_hint_max", &stores::knobs.skips_without_hint_max, Shrunk(1, 8)},
    {"stores.copied_bytes_max", &stores::knobs.copied_bytes_max, Shrunk(8, 64)},
    {"stores.bulk_table_bytes_max", &stores::knobs.bulk_table_bytes_max, Shrunk(1, 4000)},
    {"stores.non_blocking_rows_max", &stores::knobs.non_blocking_rows_max, Shrunk(1, 4)},
    {"stores.steps_per_seek", &stores::knobs.steps_per_seek, Shrunk(1, 3)},
    {"stores.unfinished_flushes_max", &stores::knobs.unfinished_flushes_max, Shrunk(1, 2)},
    {"stores.first_chunk_bytes", &stores::knobs.first_chunk_bytes, Shrunk(1, 200)},
    {"stores.chunk_bytes_max", &stores::knobs.chunk_bytes_max, Shrunk(1, 500)},
    {"stores.unbounded_chunk_bytes_max", &stores::knobs.unbounded_chunk_bytes_max, Shrunk(1, 500)},
    {"stores.shared_chunks_max", &stores::knobs.shared_chunks_max, Shrunk(1, 4)},
    {"stores.cached_bytes_max", &stores::knobs.cached_bytes_max, Shrunk(0, 500)},
    {"net.http_unsent_bytes_max", &net::knobs.http_unsent_bytes_max, Shrunk(1, 500)},
    {"net.proof_bytes_min", &net::knobs.proof_bytes_min, Shrunk(8, 200)},
    {"net.proof_bytes_max", &net::knobs.proof_bytes_max, Shrunk(8, 200)},
    {"net.copy_bytes_max", &net::knobs.copy_bytes_max, Shrunk(0, 64)},
    {"net.chunk_bytes", &net::knobs.chunk_bytes, Shrunk(16, 1000)},
    {"net.idle_capacity", &net::knobs.idle_capacity, Shrunk(0, 100)},
    {"net.slack_bytes", &net::knobs.slack_bytes, Shrunk(0, 100)},
    {"net.small_request_bytes", &net::knobs.small_request_bytes, Shrunk(0, 200)},
    {"net.guaranteed_calls", &net::knobs.guaranteed_calls, Shrunk(1, 4)},
    {"net.uncounted_output_bytes", &net::knobs.uncounted_output_bytes, Shrunk(500, 4000)},
    {"node.apply_batch_entries", &node::knobs.apply_batch_entries, Shrunk(1, 4)},
    {"node.scrub_step_bytes", &node::knobs.scrub_step_bytes, Shrunk(50, 1000)},
    {"node.own_checkpoints_max", &node::knobs.own_checkpoints_max, Shrunk(1, 2)},
    {"node.reported_checkpoints_max", &node::knobs.reported_checkpoints_max, Shrunk(1, 4)},
    {"node.audit_notes_max", &node::knobs.audit_notes_max, Shrunk(1, 2)},
    {"node.timed_appends_max", &node::knobs.timed_appends_max, Shrunk(1, 4)},
    {"node.large_entry_bytes", &node::knobs.large_entry_bytes, Shrunk(1, 400)},
    {"node.pending_key_bytes_max", &node::knobs.pending_key_bytes_max, Shrunk(1, 2000)},
    {"node.member_requests_max", &node::knobs.member_requests_max, Shrunk(2, 4)},
    {"node.unwritten_chunks_max", &node::knobs.unwritten_chunks_max, Shrunk(0, 2)},
    {"node.unverified_bytes_max", &node::knobs.unverified_bytes_max, Shrunk(1, 4000)},
    {"node.window_chunks", &node::knobs.window_chunks, Shrunk(1, 3)},
    {"node.ahead_chunks", &node::knobs.ahead_chunks, Shrunk(1, 1)},
    {"node.pins_max", &node::knobs.pins_max, Shrunk(1, 2)},
    {"node.stranger_warnings_max", &node::knobs.stranger_warnings_max, Shrunk(1, 2)},
    {"node.lagging_bulk_entries_max", &node::knobs.lagging_bulk_entries_max, Shrunk(2, 8)},
    {"node.stalled_holder_checks_max", &node::knobs.stalled_holder_checks_max, Shrunk(1, 3)},
    {"node.shared_payload_bytes_min", &node::knobs.shared_payload_bytes_min, Shrunk(1, 200)},
    {"node.shared_entries_bytes_min", &node::knobs.shared_entries_bytes_min, Shrunk(1, 200)},
    {"rpc.request_bytes_per_turn", &rpc::knobs.request_bytes_per_turn, Shrunk(200, 4000)},
    {"rpc.reply_bytes_per_turn", &rpc::knobs.reply_bytes_per_turn, Shrunk(200, 4000)},
    {"rpc.backlog_bytes", &rpc::knobs.backlog_bytes, Shrunk(1, 2000)},
    {"rpc.idle_found_at_a_time", &rpc::knobs.idle_found_at_a_time, Shrunk(1, 2)},
    {"access.password_rounds", &server::access::knobs.password_rounds, Between(1, 1)},
    {"api.slow_elements", &server::api_knobs.slow_elements, Shrunk(0, 8)},
    {"api.slow_json_bytes", &server::api_knobs.slow_json_bytes, Shrunk(0, 200)},
    {"api.uncounted_read_bytes", &server::api_knobs.uncounted_read_bytes, Shrunk(0, 50)},
    {"api.compared_keys_max", &server::api_knobs.compared_keys_max, Shrunk(1, 3)},
    {"api.group_keys", &server::api_knobs.group_keys, Shrunk(2, 4)},
    {"api.group_bytes_max", &server::api_knobs.group_bytes_max, Shrunk(0, 200)},
    {"api.json_list_bytes_max", &server::api_knobs.json_list_bytes_max, Shrunk(100, 1000)},
    {"api.export_chunk_bytes_max", &server::api_knobs.export_chunk_bytes_max, Shrunk(100, 4000)},
    {"api.large_answer_bytes", &server::api_knobs.large_answer_bytes, Shrunk(0, 200)},
    {"server.far_behind_entries", &server::knobs.far_behind_entries, Shrunk(1, 10)},
    {"server.audited_hosts_max", &server::knobs.audited_hosts_max, Shrunk(1, 2)},
    {"server.history_steps_max", &server::knobs.history_steps_max, Shrunk(1, 3)},
    {"server.top_sample_step", &server::knobs.top_sample_step, Shrunk(1, 10)},
    {"server.top_slowest_max", &server::knobs.top_slowest_max, Shrunk(1, 3)},
    {"sm.summary_prefixes_max", &sm::knobs.summary_prefixes_max, Shrunk(1, 3)},
    {"sm.log_step_bytes", &sm::knobs.log_step_bytes, Shrunk(100, 2000)},
    {"sm.expiry_look_ahead_ms", &sm::knobs.expiry_look_ahead_ms, Shrunk(0, 8)},
    {"sm.prepared_rows_min", &sm::knobs.prepared_rows_min, Shrunk(1, 12)},
    {"sm.preload_keys_min", &sm::knobs.preload_keys_min, Shrunk(1, 4)},
    {"sm.preload_step_keys", &sm::knobs.preload_step_keys, Shrunk(1, 4)},
    {"sm.request_memory_ms", &sm::knobs.request_memory_ms, Shrunk(20, 3000), &model_limits.request_memory_ms},
    {"sm.known_requests_max", &sm::knobs.known_requests_max, Shrunk(1, 10), &model_limits.requests_max},
    {"sm.known_request_bytes_max", &sm::knobs.known_request_bytes_max, Shrunk(200, 4000),
     &model_limits.request_bytes_max},
    {"sm.forgotten_per_entry", &sm::knobs.forgotten_per_entry, Shrunk(1, 2)},
    {"sm.reply_bytes_max", &sm::knobs.reply_bytes_max, Shrunk(10, 60), &model_limits.reply_bytes_max},
    {"sm.beside_put_bytes", &sm::knobs.beside_put_bytes, Shrunk(0, 20), &model_limits.beside_put_bytes},
    {"stores.import_log_writes_max", &stores::knobs.import_log_writes_max, Shrunk(1, 2)},
    {"stores.records_per_report", &stores::knobs.records_per_report, Shrunk(1, 10)},
});
static_assert(kKnobs.size() * sizeof(std::size_t) ==
                  sizeof(archive::Knobs) + sizeof(restore::Knobs) + sizeof(backup::Knobs) + sizeof(ctl::Knobs) +
                      sizeof(io::Knobs) + sizeof(json::Knobs) + sizeof(net::Knobs) + sizeof(node::Knobs) +
                      sizeof(rpc::Knobs) + sizeof(server::access::Knobs) + sizeof(server::ApiKnobs) +
                      sizeof(server::Knobs) + sizeof(sm::Knobs) + sizeof(stores::Knobs),
              "every knob is in the table");

void SetKnobs(const KnobValues& values) {
  model_limits = {};
  for (const Knob& knob : kKnobs) {
    *knob.value = values.at(knob.name);
    if (knob.in_model != nullptr && *knob.value != ProductionKnobs().at(knob.name)) *knob.in_model = *knob.value;
  }
}

}  // namespace

// The first call captures production's values. It precedes every change, because RunOptions is initialized from it.
const KnobValues& ProductionKnobs() {
  static const KnobValues kValues = [] {
    KnobValues values;
    for (const Knob& knob : kKnobs) values[knob.name] = *knob.value;
    return values;
  }();
  return kValues;
}

KnobValues DrawKnobs(OptionDraws& draw, std::uint32_t ppm) {
  KnobValues values = ProductionKnobs();
  for (const Knob& knob : kKnobs) {
    if (draw.Chance(knob.name, ppm)) values[knob.name] = draw.Take(knob.name, knob.shrunk);
  }
  return values;
}

ScopedKnobs::ScopedKnobs(const KnobValues& values) { SetKnobs(values); }
ScopedKnobs::~ScopedKnobs() { SetKnobs(ProductionKnobs()); }

}  // namespace metasrv::sim
