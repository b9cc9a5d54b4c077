#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "io/lifetime.h"
#include "server/api/observer.h"
#include "sim/checkers/invariants/watch_backlog.h"
#include "sim/checkers/invariants/watch_history.h"
#include "sim/checkers/invariants/watch_progress.h"
#include "sim/cluster/process/client_port_observer.h"

namespace metasrv::sim {

class Judges;

// Checks one watch of the main history where its client cannot: the moment of each change, the backlog, and the cause
// of a refusal or an end. The connection delays what the client sees of these.
class CheckedWatch final : public server::WatchObserver {
 public:
  // `plan` lacks its start. Requires: `machine` runs in the main history.
  CheckedWatch(const ClientPortObserver::Context& context, NodeId machine, std::uint64_t operation, WatchPlan plan);

  void Refused(node::WatchRefusal refusal) override;
  void Began(LogIndex start) override;
  void Flushed() override;
  void Pushed(const node::WatchMessage& message, bool is_kept) override;
  void Sent(const node::WatchMessage& message) override;
  void Ended(node::WatchEnd reason) override;

 private:
  void Poll();
  void CheckLimit(bool is_refused) const;
  void CheckDrained();
  [[nodiscard]] bool HasCause(node::WatchEnd reason) const;
  // False once the node has left the main history or has had a corrupt state, because its changes then prove nothing.
  [[nodiscard]] bool IsTrusted();
  [[nodiscard]] bool HasLeft() const;
  [[nodiscard]] const Raft& raft() const;
  [[nodiscard]] Instant Now() const;

  const ClientPortObserver::Context context_;
  Judges& judges_;
  const NodeId machine_;
  const std::size_t epoch_;
  const std::uint64_t operation_;
  WatchPlan plan_;
  WatchProgress progress_;
  WatchBacklog backlog_;
  std::optional<WatchJudge> changes_;   // empty while the watch is not trusted
  std::uint64_t sent_with_leader_ = 0;  // at the last poll
  bool is_flushing_;
  io::Lifetime polls_;
};

}  // namespace metasrv::sim
