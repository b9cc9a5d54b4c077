#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string_view>

#include "sim/model/limits.h"

namespace metasrv::sim {

// Rare or wanted situations that a run can get into. A sweep sums them up: what is never reached is not tested.
// clang-format off
#define METASIM_PROBES(X) \
  X(elections) X(leader_stepped_down) X(votes_granted) X(log_truncated) X(log_purged) X(snapshot_sent) \
  X(install_begun) X(snapshot_installed) X(membership_joint) X(membership_done) X(node_joined) X(join_retried) X(node_left) \
  X(node_rejoined) X(change_queued) X(change_cut_off) X(promoted_lagging) X(join_gave_up) X(joint_left_by_other) \
  X(leader_removed_itself) X(leave_refused_for_quorum) X(removed_was_told) X(removed_was_not_told) X(node_crashed) \
  X(crash_leader) X(crash_lost_writes) X(graceful_stop) X(process_kill) X(node_fatal) X(vote_checked) \
  X(ack_checked) X(snapshot_ack_checked) X(write_acked) X(write_refused) X(write_unknown) X(unknown_was_applied) \
  X(write_forwarded) X(read_served) X(read_refused) X(lease_read) X(lease_missed) X(lease_dropped_by_clock) \
  X(lease_dropped_by_transfer) X(vote_refused_after_start) X(write_repeated) X(write_repeated_elsewhere) \
  X(repeat_recognized) X(op_get) X(op_put) X(op_delete) X(op_delete_by_prefix) X(op_fetch_increase) \
  X(op_put_sequential) X(expired_on_arrival) X(upsert_refused) X(branch_taken) X(list_cut_short) X(read_streamed) \
  X(stream_broken) X(export_checked) X(follower_read) X(read_passed_entries) X(client_gave_up) X(record_expired) X(read_hid_expired) \
  X(messages_lost) X(proposal_refused) X(space_low) X(space_critical) X(space_hand_over) X(space_again) \
  X(growth_refused) X(relief_passed) X(loaded_for_peer) X(loaded_to_apply) X(load_purged) X(load_replaced) \
  X(messages_duplicated) X(ghosts) X(healed_all) X(healed_core_dead) X(healed_core_deaf) X(healed_core_mute) \
  X(snapshot_queued) X(snapshot_resumed) X(snapshot_resumed_after_restart) X(snapshot_resumed_from_other) \
  X(snapshot_restarted) X(snapshot_chunk_damaged) X(quarantined) X(quarantined_leader) X(resynced) \
  X(quarantine_survived_restart) X(state_scrubbed) X(divergence_seen) X(snapshot_doubted) X(transfer_started) \
  X(transfer_done) X(transfer_deposed) X(transfer_timed_out) X(timeout_now) X(write_held) X(stop_hand_over) \
  X(stop_handed_over) X(stall_hand_over) X(stall_step_down) X(stall_exit) X(slow_node_waited) X(old_disk_refused) \
  X(corrupt_state_outlined) X(corrupt_data_set_aside) X(corrupt_data_replaced) X(corrupt_entries_purged) \
  X(damaged_log_refused) X(disk_lied) X(silent_disk_refused) X(voter_refilled) X(vote_refused_by_disk) \
  X(watch_begun) X(watch_of_one_key) X(watch_on_follower) X(watch_on_learner) X(watch_behind) \
  X(api_not_reached) X(watch_event) X(watch_flushed) \
  X(watch_flush_overtaken) X(watch_drained) X(watch_cancelled) X(watch_cut_off) X(watch_too_slow) \
  X(watch_no_memory) X(watch_no_space) \
  X(watch_state_replaced) X(watch_state_wrong) X(watch_stopped) X(watch_refused) \
  X(watch_out_of_touch) X(watch_untrusted) X(backup_taken) X(backup_of_leader) X(backup_with_uncommitted) X(restored_same_ids) \
  X(restored_other_ids) X(restored_tail_applied) X(leaders_shared_term) X(power_cut) X(first_missing) \
  X(log_time_checked) X(node_moved) X(moved_node_counted) X(copy_made) X(copy_refused) X(copy_taken_in) \
  X(fork_after_move) X(fork_of_copies) X(move_confirmed) X(fork_confirmed) X(second_cluster) X(bootstrap_discarded) \
  X(restored_itself) X(restore_demanded) X(write_in_other_cluster) X(clone_served) X(disconnect_seen) X(reset_by_leader) \
  X(answer_of_other_disk) X(disks_recorded) X(disk_replaced_in_pair) X(foreign_cluster) \
  X(drill_transfer) X(drill_stop) X(drill_snapshot) X(drill_room) X(drill_remove_dead) X(drill_rejoin) \
  X(peer_dialled) X(peer_message) X(peer_sent_ahead) X(peer_call_answered) X(peer_call_not_sent) X(peer_call_unanswered) \
  X(peer_sender_rejected) X(api_cancelled) X(api_deadline_exceeded) X(api_tool_call) X(backup_compared) \
  X(imported) X(taken_over) X(start_killed) X(start_failed) X(power_cut_after_start) X(bulk_entry) \
  X(drill_slow_leader) X(drill_full_leader) X(drill_clock) X(drill_dns) X(drill_link) X(drill_corruption) \
  X(drill_move_all) X(drill_wipe) X(drill_swap) X(drill_replace) X(drill_promote) X(drill_rolling) X(drill_close) \
  X(drill_feature) X(drill_force) X(drill_mistakes) X(drill_outage) X(inspected) X(rolled_back) X(disaster) X(disaster_survived) X(divergence_detected) X(archive_diverged) X(tool_took_over) \
  X(tool_exported) X(tool_imported) X(tool_restored) X(tool_restored_point) X(tool_undid) X(tool_saw_conflict) \
  X(archive_log_object) X(archive_full) X(archive_overlap) X(archive_gap) X(archive_rekey) X(archive_expired) \
  X(archive_restored) X(archive_restored_to_time) X(archive_caught_up) X(archive_merged) X(archive_repaired) X(drill_backup) X(requests_timed) \
  X(emptied_on_advice) X(returned_to_address) X(rescue_restored) X(rescue_salvaged) X(noted_corruption_heeded) \
  X(drill_paused_clients) X(drill_skipped) X(drill_abandoned) X(drill_lost_votes) X(drill_cut_from_leader) X(drill_oldest_lost) \
  X(leader_returned_in_own_term) X(minority_started_late) X(drill_narrow_fetch) X(last_copy_set_aside) X(drill_full_follower) X(drill_all_full) X(drill_all_slow) X(drill_creeping_clock) X(drill_slow_clock) \
  X(drill_force_lagging) X(drill_stale_size) X(drill_hung_leader) X(drill_divergence) X(drill_quorum) X(drill_lonely_start) X(drill_stop_together) X(drill_automation) X(archive_expiry_awaited) X(archive_deleted_beside_damage) X(archive_deleted_early) X(archive_half_copied) X(archive_write_came_late) \
  X(databend_served) X(databend_failed) X(databend_retried) X(databend_followed_hint) X(databend_lock_rewatched) \
  X(databend_cache_ready) X(ordinary_restart) X(ordinary_transfer) X(ordinary_removal) X(ordinary_leader_stall) \
  X(ordinary_follower_stall) X(ordinary_mass_deletion) X(drill_no_successor) X(drill_stop_all) X(archive_repair_failed) \
  X(cascade_bound) X(cascade_rebound) X(cascade_took_target) X(cascade_in_bulk) X(cascade_nested) X(cascade_cycle) \
  X(cascade_refused_by_switch) X(invalid_write_refused) X(control_done) X(control_refused) X(control_unknown)
// clang-format on

enum class Probe : std::uint16_t {
#define X(name) k_##name,
  METASIM_PROBES(X)
#undef X
      kCount
};

// Returns the names of the situations above, in their order.
[[nodiscard]] std::span<const std::string_view> SituationNames();

// Hit counters of one run or of a whole sweep: of the situations above, of the limits, and of what the faults count.
class Probes {
 public:
  void Hit(Probe probe, std::uint64_t count = 1) { situations_[static_cast<std::size_t>(probe)] += count; }
  // The run has met the limit: a fault was withheld because of it, or the situation has come about.
  void Hit(Limit limit) { Hit(Limits()[static_cast<std::size_t>(limit)].name); }
  // Requires: `name` outlives this object.
  void Hit(std::string_view name, std::uint64_t count = 1);
  void Add(const Probes& other);

  [[nodiscard]] std::uint64_t operator[](Probe probe) const { return situations_[static_cast<std::size_t>(probe)]; }
  [[nodiscard]] std::uint64_t operator[](Limit limit) const {
    return (*this)[Limits()[static_cast<std::size_t>(limit)].name];
  }
  [[nodiscard]] std::uint64_t operator[](std::string_view name) const;

 private:
  std::array<std::uint64_t, static_cast<std::size_t>(Probe::kCount)> situations_{};
  std::map<std::string_view, std::uint64_t> others_;
};

}  // namespace metasrv::sim
