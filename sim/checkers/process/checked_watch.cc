#include "sim/checkers/process/checked_watch.h"

#include <string>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"
#include "sim/checkers/process/port_check.h"

namespace metasrv::sim {
namespace {

constexpr Duration kPollInterval = Duration::Millis(100);

void CountEnd(node::WatchEnd end, Probes& probes) {
  switch (end) {
    case node::WatchEnd::kTooSlow: return probes.Hit(Probe::k_watch_too_slow);
    case node::WatchEnd::kNoMemory: return probes.Hit(Probe::k_watch_no_memory);
    case node::WatchEnd::kNoSpace: return probes.Hit(Probe::k_watch_no_space);
    case node::WatchEnd::kStateReplaced: return probes.Hit(Probe::k_watch_state_replaced);
    case node::WatchEnd::kStateWrong: return probes.Hit(Probe::k_watch_state_wrong);
    case node::WatchEnd::kOutOfTouch: return probes.Hit(Probe::k_watch_out_of_touch);
    case node::WatchEnd::kBehind: return probes.Hit(Probe::k_watch_behind);
    case node::WatchEnd::kStopped: return probes.Hit(Probe::k_watch_stopped);
    case node::WatchEnd::kCancelled: break;
  }
}

}  // namespace

CheckedWatch::CheckedWatch(const ProcessChecker::Context& context, NodeId machine, std::uint64_t operation,
                           WatchPlan plan)
    : context_(context),
      replicas_(context.truth.histories().main().replicas),
      machine_(machine),
      epoch_(context.truth.histories().Epoch(machine)),
      operation_(operation),
      plan_(std::move(plan)),
      span_(machine, replicas_.visible_end(), Millis(context.options.election_max_ms), context.verdict),
      // The client checks the initial flush, which does not pass through here.
      is_flushing_(std::exchange(plan_.flush, false)) {}

void CheckedWatch::Refused(node::WatchRefusal refusal) {
  if (!context_.cluster.Running(machine_) || HasLeftMainHistory()) return;
  context_.probes.Hit(Probe::k_watch_refused);
  if (refusal == node::WatchRefusal::kStateWrong && !replicas_.IsCorrupt(machine_))
    context_.verdict.Broken(kNoFalseQuarantine, Name(machine_) + " refuses a watch");
  CheckLimit(refusal == node::WatchRefusal::kTooMany);
}

void CheckedWatch::Began(LogIndex start) {
  context_.ledger.watches[operation_] = start;
  if (HasLeftMainHistory()) return;
  Cluster& cluster = context_.cluster;
  context_.probes.Hit(Probe::k_watch_begun);
  if (plan_.end.ends_with('\0')) context_.probes.Hit(Probe::k_watch_of_one_key);
  if (context_.truth.Leader() != machine_)
    context_.probes.Hit(cluster.LearnsOnly(machine_) ? Probe::k_watch_on_learner : Probe::k_watch_on_follower);
  CheckLimit(false);
  // Called for its check: a quarantined state must not serve a watch, just as it must not serve a read.
  static_cast<void>(replicas_.MayTrustRead(machine_));
  plan_.start = start;
  if (!replicas_.history().IsImported(start)) change_checker_.emplace(plan_, replicas_.history(), context_.verdict);
  span_.OnBegun(start, Now());
  backlog_.emplace(plan_.who, context_.options.watch_buffer_bytes, Now(), context_.verdict);
  drained_bulk_entries_ = cluster.BulkEntries(machine_);
  Poll();
}

void CheckedWatch::Flushed() {
  context_.probes.Hit(Probe::k_watch_flushed);
  is_flushing_ = false;
  if (LagBytes() > 0U) context_.probes.Hit(Probe::k_watch_flush_overtaken);
}

void CheckedWatch::Sent(const std::string& message) {
  if (!IsTrusted()) return;
  meta::WatchResponse response;
  CHECK(response.ParseFromString(message));
  change_checker_->OnMessage(response, context_.cluster.ReadableEnd(machine_));
}

void CheckedWatch::Ended(node::WatchEnd reason) {
  polls_.End();
  if (!context_.cluster.Running(machine_)) return;
  CountEnd(reason, context_.probes);
  if (const auto lag = reason == node::WatchEnd::kTooSlow ? LagBytes() : std::nullopt)
    backlog_->OnEndedAsTooSlow(*lag, Now());
  if (reason == node::WatchEnd::kOutOfTouch)
    span_.OnEndedAsOutOfTouch(raft().membership().Contains(context_.cluster.NodeOf(machine_)), Now());
  if (!HasCause(reason)) context_.verdict.Broken(kWatchEndsHaveCause, Name(machine_) + " gives a false reason");
}

void CheckedWatch::Poll() {
  Cluster& cluster = context_.cluster;
  if (!cluster.Running(machine_) || HasLeftMainHistory()) return;
  backlog_->OnPoll(LagBytes().value_or(0), Now());
  cluster.machine(machine_).loop().RunAt(Now() + kPollInterval, polls_.Guard([this] {
    CheckDrained();
    Poll();
  }));
}

std::optional<std::size_t> CheckedWatch::LagBytes() {
  if (!IsTrusted() || context_.cluster.BulkEntries(machine_) != drained_bulk_entries_) return std::nullopt;
  return is_flushing_ ? 0 : change_checker_->LagBytes(context_.cluster.ReadableEnd(machine_));
}

void CheckedWatch::CheckLimit(bool is_refused) const {
  std::uint64_t open = 0;
  context_.world.OffLoop([&] { open = context_.cluster.Find(machine_)->status().watches.open; });
  if (is_refused ? open == context_.options.watches_max : open <= context_.options.watches_max) return;
  context_.verdict.Broken(
      kPortsKeepBudgets,
      Name(machine_) + (is_refused ? " refuses a watch beside " : " has watches: ") + std::to_string(open));
}

void CheckedWatch::CheckDrained() {
  if (!IsTrusted() || context_.cluster.Find(machine_)->IsFeedingWatchers()) return;
  drained_bulk_entries_ = context_.cluster.BulkEntries(machine_);
  change_checker_->OnDrained(context_.cluster.ReadableEnd(machine_));
}

bool CheckedWatch::HasCause(node::WatchEnd reason) const {
  if (reason == node::WatchEnd::kStateReplaced) return raft().core().installing();
  if (reason == node::WatchEnd::kNoSpace)
    return context_.cluster.machine(machine_).disk().free_bytes() < 2 * node::NodeOptions().disk_free_low;
  if (reason == node::WatchEnd::kBehind)
    return HasLeftMainHistory() || context_.cluster.ReadableEnd(machine_) < replicas_.committed_end();
  return reason != node::WatchEnd::kStateWrong || replicas_.WasCorrupt(std::nullopt) ||
         context_.cluster.storage(machine_).is_corrupt() || context_.cluster.storage(machine_).lost_state();
}

bool CheckedWatch::IsTrusted() {
  if (change_checker_ && (HasLeftMainHistory() || replicas_.IsCorrupt(machine_))) {
    change_checker_.reset();
    context_.probes.Hit(Probe::k_watch_untrusted);
  }
  return change_checker_ && context_.cluster.Running(machine_) && !context_.verdict.failed();
}

bool CheckedWatch::HasLeftMainHistory() const { return context_.truth.histories().Epoch(machine_) != epoch_; }

// This checker trusts the node's Raft state, because consensus has its own checkers.
const Raft& CheckedWatch::raft() const { return context_.cluster.Find(machine_)->raft(); }

Instant CheckedWatch::Now() const { return context_.cluster.machine(machine_).clock().Now(); }

}  // namespace metasrv::sim
