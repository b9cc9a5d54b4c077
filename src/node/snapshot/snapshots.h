#pragma once

#include "node/integrity/integrity.h"
#include "node/snapshot/compaction.h"
#include "node/snapshot/receiver.h"
#include "node/snapshot/sender.h"

namespace metasrv::node {

// Owns everything that uses the state in place of the log: it flushes the state and purges the entries that the state
// contains, sends snapshots to peers that need purged entries, and receives snapshots from the leader.
class Snapshots {
 public:
  Snapshots(Context& context, RaftDriver& driver, Peers& peers, const Space& space, Integrity& integrity)
      : driver_(driver),
        space_(space),
        integrity_(integrity),
        sender_(context, driver, peers, [&integrity] { integrity.Scrub(); }),
        receiver_(context, driver, peers, space),
        compaction_(context, driver, sender_) {}

  // Flushes the state and purges the log now. Returns false if the state cannot be flushed.
  bool Trigger() {
    if (!MayCompact()) return false;
    compaction_.Trigger();
    return true;
  }

  void OnFreeSpace(std::uint64_t free_bytes) {
    sender_.SetShortOfSpace(space_.level() != SpaceLevel::kEnough);
    if (MayCompact()) compaction_.OnFreeSpace(free_bytes);
  }

  void OnInstalled(const SnapshotMeta& meta) {
    sender_.Forget();
    compaction_.OnInstalled(meta);
  }

  // The receiver and the compaction stop with the driver.
  void Stop() { sender_.Stop(); }

  void FillStatus(NodeStatus& status) const {
    compaction_.FillStatus(status);
    status.transfers = figures();
    status.sending_to = sender_.peer();
    status.is_refilling = receiver_.IsRefilling();
  }

  [[nodiscard]] SnapshotFigures figures() const {
    SnapshotFigures figures = sender_.figures();
    figures.received_bytes = receiver_.received_bytes();
    return figures;
  }

  [[nodiscard]] SnapshotSender& sender() { return sender_; }
  [[nodiscard]] SnapshotReceiver& receiver() { return receiver_; }
  [[nodiscard]] Compaction& compaction() { return compaction_; }

 private:
  [[nodiscard]] bool MayCompact() const {
    return !driver_.stopped() && !driver_.installing() && !integrity_.quarantined();
  }

  const RaftDriver& driver_;
  const Space& space_;
  const Integrity& integrity_;
  SnapshotSender sender_;
  SnapshotReceiver receiver_;
  Compaction compaction_;
};

}  // namespace metasrv::node
