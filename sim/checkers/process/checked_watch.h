#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "io/lifetime.h"
#include "server/api/observer.h"
#include "sim/checkers/invariants/watch_backlog.h"
#include "sim/checkers/invariants/watch_history.h"
#include "sim/checkers/invariants/watch_span.h"
#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {

// Checks one watch of the main history from inside the node: the timing of each change, the backlog, and the cause of a
// refusal or an end. A client cannot check these, because the connection delays what it sees.
class CheckedWatch final : public server::WatchObserver {
 public:
  // `plan.start` is not set yet; Began sets it. Requires: `machine` runs in the main history.
  CheckedWatch(const ProcessChecker::Context& context, NodeId machine, std::uint64_t operation, WatchPlan plan);

  void Refused(node::WatchRefusal refusal) override;
  void Began(LogIndex start) override;
  void Flushed() override;
  void Sent(const std::string& message) override;
  void Ended(node::WatchEnd reason) override;

 private:
  void Poll();
  void CheckLimit(bool is_refused) const;
  void CheckDrained();
  // Returns what the watch has yet to take, or nullopt if that is unknown. A node counts a bulk entry by its memory,
  // not by its messages, so the lag is unknown from such an entry until all watches of the node have caught up.
  [[nodiscard]] std::optional<std::size_t> LagBytes();
  [[nodiscard]] bool HasCause(node::WatchEnd reason) const;
  // Returns false once the node has left the main history or has had a corrupt state, because its changes then cannot
  // be checked.
  [[nodiscard]] bool IsTrusted();
  [[nodiscard]] bool HasLeftMainHistory() const;
  [[nodiscard]] const Raft& raft() const;
  [[nodiscard]] Instant Now() const;

  const ProcessChecker::Context context_;
  Replicas& replicas_;
  const NodeId machine_;
  const std::size_t epoch_;  // Histories::Epoch of the machine when the watch was requested
  const std::uint64_t operation_;
  WatchPlan plan_;
  WatchSpan span_;
  std::optional<WatchBacklog> backlog_;         // set once the watch has begun
  std::optional<WatchChecker> change_checker_;  // empty while the watch is not trusted
  std::uint64_t drained_bulk_entries_ = 0;      // the value of Cluster::BulkEntries when the watch last had caught up
  bool is_flushing_;
  io::Lifetime polls_;
};

}  // namespace metasrv::sim
