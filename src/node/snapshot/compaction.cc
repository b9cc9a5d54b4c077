#include "node/snapshot/compaction.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sm/bulk/change_log.h"

namespace metasrv::node {
namespace {

// A flush for fewer bytes of entries than this share of the usual would not free a file of the log.
constexpr std::uint64_t kEarlyFlushShare = 4;
constexpr Duration kPeersPollInterval = Duration::Millis(10);

}  // namespace

Compaction::Compaction(Context& context, RaftDriver& driver, const SnapshotSender& sender)
    : context_(context),
      driver_(driver),
      sender_(sender),
      durable_(driver.machine().last_applied()),
      timer_(context.env.loop),
      peers_timer_(context.env.loop) {
  durable_rows_ = driver.machine().row_counts();
  if (durable_) segments_.push_back({durable_->index.Next(), context.env.log_store.Stats().wal_bytes});
}

void Compaction::OnApplied(const Entry& entry, const sm::Applied& applied) {
  ++applied_;
  changes_ += applied.bulk_changes ? applied.bulk_changes->count() : applied.changes.size();
  bytes_ += entry.ByteSize();
  // Upstream cannot replay a raise of the seq, so the export of a crashed node should find it in the state.
  if (applied.raises_seq) return StartFlush();
  TriggerWhenDue();
}

// Bytes are memory and do not wait.
void Compaction::TriggerWhenDue() {
  if (flushing_) return;
  if (bytes_ >= context_.options.flush_bytes) return StartFlush();
  if (applied_ < context_.options.snapshot_logs_since_last) return;
  if (context_.options.snapshot_pause == Duration() || context_.Now() >= pause_end_) return StartFlush();
  timer_.SetAtLatest(pause_end_, context_.lifetime.Guard([this] { TriggerWhenDue(); }));
}

void Compaction::Trigger() {
  is_requested_ = true;
  StartFlush();
}

void Compaction::StartFlush() {
  if (flushing_) {
    again_ = true;
    return;
  }
  flushing_ = true;
  applied_ = 0;
  segments_.push_back({driver_.applied_end(), std::exchange(bytes_, 0)});
  pause_end_ = context_.Now() + context_.options.snapshot_pause;
  const auto covers = driver_.machine().last_applied();
  context_.Info("do_build_snapshot start: last_applied=" + (covers ? ToString(*covers) : "None"));
  const Flush flush{covers, driver_.machine().row_counts(), std::exchange(changes_, 0),
                    std::exchange(is_requested_, false)};
  context_.env.state_store.Flush(context_.lifetime.Guard([this, flush](bool ok) {
    if (ok) return AwaitPeers(flush, context_.Now() + context_.options.raft.election_timeout_max);
    flushing_ = false;
    driver_.Fail({ExitReason::kStateFailed, "state store: a flush failed"});
  }));
}

// A follower that has just stopped counts as answering for an election timeout. So a requested snapshot ends only when
// each follower that holds its purge back has caught up or counts as silent. One that still answers at the deadline
// keeps its entries. The wait also ends when the next flush is urgent.
void Compaction::AwaitPeers(const Flush& flush, Instant deadline) {
  if (!flush.is_requested || context_.Now() > deadline || bytes_ >= context_.options.flush_bytes)
    return OnFlushed(flush);
  const LogIndex end = EndOf(flush.covers);
  if (FirstToKeep(end, NeededByPeers()) == FirstToKeep(end, std::nullopt)) return OnFlushed(flush);
  peers_timer_.Set(context_.Now() + kPeersPollInterval,
                   context_.lifetime.Guard([this, flush, deadline] { AwaitPeers(flush, deadline); }));
}

void Compaction::OnFlushed(const Flush& flush) {
  flushing_ = false;
  flushed_rows_ += flush.changes;
  if (flush.covers && (!durable_ || durable_->index < flush.covers->index)) {
    durable_ = flush.covers;
    durable_rows_ = flush.rows;
  }
  Purge(flush.is_requested);
  std::exchange(again_, false) ? StartFlush() : TriggerWhenDue();
}

// A requested purge disregards the snapshots that no peer is taking. Such a peer gets a newer one when it is back.
void Compaction::Purge(bool is_requested) {
  if (!durable_) return;
  kept_for_transfer_ = sender_.oldest_live_end();
  std::optional<LogIndex> needed = NeededByPeers();
  if (const auto pinned = sender_.oldest_end(); pinned && !is_requested)
    needed = std::min(needed.value_or(*pinned), *pinned);
  const LogIndex begin = FirstToKeep(durable_->index.Next(), needed);
  kept_for_archive_ = held_for_archive_ <= begin ? std::optional(held_for_archive_) : std::nullopt;
  while (!segments_.empty() && segments_.front().end <= begin) segments_.pop_front();
  driver_.Feed(Compact{begin});
}

// The log gives way well before the node refuses writes.
void Compaction::OnFreeSpace(std::uint64_t free_bytes) {
  const std::uint64_t spare = context_.options.disk_free_low / 2 * 3;
  std::uint64_t flushed = 0;
  for (const Segment& segment : segments_) flushed += segment.bytes;
  const std::uint64_t usable = flushed + bytes_ + std::min(free_bytes, UINT64_MAX - flushed - bytes_);
  room_ = usable - std::min(usable, spare);
  const bool has_transfer_ended = kept_for_transfer_ && kept_for_transfer_ != sender_.oldest_live_end();
  const bool has_archive_advanced = kept_for_archive_ && kept_for_archive_ != held_for_archive_;
  if (flushed > room_ || has_transfer_ended || has_archive_advanced) Purge(/*is_requested=*/false);
  if (!flushing_ && bytes_ > std::max(room_, context_.options.flush_bytes / kEarlyFlushShare)) StartFlush();
}

// `needed` is the first entry that a peer lacks. Requires: the durable state contains the entries before `end`.
LogIndex Compaction::FirstToKeep(LogIndex end, std::optional<LogIndex> needed) const {
  LogIndex begin(end.value() - std::min(end.value(), context_.options.max_applied_log_to_keep));
  begin = std::max(begin, FirstWithin(context_.options.keep_log_bytes, end));
  if (needed && *needed < begin) {
    begin = std::min(begin, std::max(*needed, FirstWithin(context_.options.keep_for_peers_bytes, end)));
  }
  if (const std::uint64_t bytes_max = context_.options.keep_for_archive_bytes; bytes_max > 0) {
    begin = std::min(begin, std::max(held_for_archive_, FirstWithin(bytes_max, end)));
  }
  // Without the entries behind its snapshot a peer needs another one, and under load for ever.
  begin = std::min(begin, kept_for_transfer_.value_or(begin));
  return std::max(begin, FirstWithin(room_, end));
}

// What the peer that lags most still misses, of those that answered lately. Only a leader knows.
std::optional<LogIndex> Compaction::NeededByPeers() const {
  return driver_.raft().FirstMissing(context_.Now() - context_.options.raft.election_timeout_max);
}

// The first entry such that the ones from there to `end` have at most `bytes_max`, as far as flushes tell them apart.
LogIndex Compaction::FirstWithin(std::uint64_t bytes_max, LogIndex end) const {
  LogIndex first = segments_.empty() ? LogIndex(0) : end;
  std::uint64_t bytes = 0;
  for (auto segment = segments_.rbegin(); segment != segments_.rend(); ++segment) {
    bytes += segment->bytes;
    if (bytes > bytes_max) break;
    const auto older = std::next(segment);
    first = std::min(first, older == segments_.rend() ? LogIndex(0) : older->end);
  }
  return first;
}

void Compaction::OnInstalled(const SnapshotMeta& meta) {
  durable_ = meta.last;
  durable_rows_ = driver_.machine().row_counts();
  applied_ = 0;
  bytes_ = 0;
  segments_.clear();
}

void Compaction::FillStatus(NodeStatus& status) const {
  status.snapshot = durable_;
  status.snapshot_rows = durable_rows_;
  status.flushing = flushing_;
  status.flushed_rows = flushed_rows_;
}

}  // namespace metasrv::node
