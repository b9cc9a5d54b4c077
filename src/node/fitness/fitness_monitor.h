#pragma once

#include <functional>
#include <utility>

#include "node/fitness/cluster_event_logger.h"
#include "node/fitness/disk_watch.h"
#include "node/fitness/leadership_transfer.h"
#include "node/fitness/space.h"

namespace metasrv::node {

// Keeps leadership with a node that is fit for it. It watches the latency and the free space of the disk, and transfers
// leadership when either falls short, before a stop, or at an operator's request.
class FitnessMonitor {
 public:
  FitnessMonitor(Context& context, RaftDriver& driver, std::function<std::size_t()> pending_writes,
                 Space::OnFree on_free)
      : context_(context),
        driver_(driver),
        transfer_(context, driver, std::move(pending_writes)),
        space_(context, driver, transfer_, std::move(on_free)),
        disk_(context, driver, transfer_),
        event_logger_(context, driver, transfer_) {}

  void Stop() {
    space_.Stop();
    disk_.Stop();
    transfer_.Stop();
  }

  void FillStatus(NodeStatus& status) const {
    status.disk = disk_.level();
    status.sync_latency = disk_.sync_latency();
    status.free_bytes = space_.free_bytes();
    status.write_hangs = disk_.write_hangs();
    status.space = space_.level();
    status.shortage = space_.Shortage().value_or("");
  }

  // Returns whether committed entries wait for this node's disk, which has stopped answering.
  [[nodiscard]] bool IsApplyStalled() const {
    return driver_.applied_end() < driver_.raft().commit_end() &&
           (disk_.write_hangs() || driver_.applier().DiskWait() >= context_.options.leader_wait);
  }

  [[nodiscard]] LeadershipTransfer& transfer() { return transfer_; }
  [[nodiscard]] Space& space() { return space_; }
  [[nodiscard]] DiskWatch& disk() { return disk_; }
  [[nodiscard]] ClusterEventLogger& event_logger() { return event_logger_; }

 private:
  Context& context_;
  RaftDriver& driver_;
  LeadershipTransfer transfer_;
  Space space_;
  DiskWatch disk_;
  ClusterEventLogger event_logger_;
};

}  // namespace metasrv::node
