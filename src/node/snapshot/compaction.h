#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "node/client_api.h"
#include "node/driver/raft_driver.h"
#include "node/snapshot/sender.h"

namespace metasrv::node {

// Makes the state durable every snapshot_logs_since_last entries, but at most once per snapshot_pause, or when there
// are flush_bytes of them, and lets consensus forget the log behind it, but for max_applied_log_to_keep entries, what a
// running transfer needs and, up to a cap, what peers that are alive and lag behind need: to be sent entries is cheaper
// for them than to be sent the state. Up to another cap it keeps what the archive lacks. What is kept has a limit in
// bytes, and gives way when the disk is short of space.
class Compaction {
 public:
  Compaction(Context& context, RaftDriver& driver, const SnapshotSender& sender);

  // Call for every applied entry, with what it changed.
  void OnApplied(const Entry& entry, const sm::Applied& applied);
  // Takes the snapshot that an operator asks for: flushes now, or again when a flush is running. Its purge keeps
  // nothing for a member that has stopped.
  void Trigger();
  // Called regularly: the disk has so many bytes free.
  void OnFreeSpace(std::uint64_t free_bytes);
  // The archive needs the entries from `first` on.
  void HoldForArchive(LogIndex first) { held_for_archive_ = first; }
  // The state was replaced by a durable one.
  void OnInstalled(const SnapshotMeta& meta);

  void FillStatus(NodeStatus& status) const;

 private:
  // The entries that one flush covered, behind the ones before it.
  struct Segment {
    LogIndex end;
    std::uint64_t bytes = 0;
  };

  // What one flush makes durable.
  struct Flush {
    std::optional<LogId> covers;
    RowCounts rows;
    std::uint64_t changes = 0;
    bool is_requested = false;  // by Trigger
  };

  void TriggerWhenDue();
  // Flushes now, or again when a flush is running.
  void StartFlush();
  void AwaitPeers(const Flush& flush, Instant deadline);
  void OnFlushed(const Flush& flush);
  void Purge(bool is_requested);
  [[nodiscard]] LogIndex FirstToKeep(LogIndex end, std::optional<LogIndex> needed) const;
  [[nodiscard]] std::optional<LogIndex> NeededByPeers() const;
  [[nodiscard]] LogIndex FirstWithin(std::uint64_t bytes_max, LogIndex end) const;

  Context& context_;
  RaftDriver& driver_;
  const SnapshotSender& sender_;
  std::optional<LogId> durable_;               // what the durable state covers ...
  RowCounts durable_rows_;                     // ... and the rows it had then
  std::uint64_t applied_ = 0;                  // entries since the last flush began ...
  std::uint64_t bytes_ = 0;                    // ... their bytes ...
  std::uint64_t changes_ = 0;                  // ... and the changes they made
  std::uint64_t flushed_rows_ = 0;             // changes that flushes have made durable since the start
  std::deque<Segment> segments_;               // ascending, those that are not purged
  std::uint64_t room_ = UINT64_MAX;            // for applied entries on the disk
  std::optional<LogIndex> kept_for_transfer_;  // by the last purge
  LogIndex held_for_archive_;
  std::optional<LogIndex> kept_for_archive_;  // the hold, if it may have limited the last purge
  Instant pause_end_;                         // entries alone cause no flush before
  Timer timer_;                               // ends the pause
  Timer peers_timer_;                         // continues AwaitPeers
  bool flushing_ = false;
  bool again_ = false;
  bool is_requested_ = false;  // the next flush is one that Trigger has asked for
};

}  // namespace metasrv::node
