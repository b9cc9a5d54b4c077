#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <utility>

#include "server/archive_service/monitor.h"
#include "server/step.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kStopServesClients = {
    "a stopping server serves its clients",
    "After a signal the node runs until the last connection of the client port has closed.", "config-and-cli.md §6.11"};
inline constexpr Property kStopArchives = {
    "a graceful stop archives its last writes",
    "A leader that stops with a working bucket has archived every write that it acknowledged to a client.",
    "config-and-cli.md §6.11"};

// Checks what clients and the bucket see of one server's graceful stop.
class StopCheck {
 public:
  // Returns the exclusive end index of the entries that `history` has uploaded to the bucket.
  using ArchivedEnd = std::function<LogIndex(const archive::HistoryId& history)>;

  // `verdict` must outlive this object.
  StopCheck(NodeId machine, ArchivedEnd archived_end, Verdict& verdict)
      : machine_(machine), archived_end_(std::move(archived_end)), verdict_(verdict) {}

  void OnClientConnections(std::size_t open) { client_connections_ = open; }
  void OnAcknowledged(LogIndex index);
  // Called when a step of the graceful stop begins. `now` is by the machine's clock.
  void OnStep(server::Step step, const std::optional<server::ArchiveReport>& archive, Instant now);
  // Called when the server has stopped its node, unless the node had failed.
  void OnNodeStopped();

 private:
  const NodeId machine_;
  const ArchivedEnd archived_end_;
  Verdict& verdict_;
  std::size_t client_connections_ = 0;
  LogIndex acknowledged_end_;
  std::optional<Instant> step_began_;
  std::optional<server::ArchiveReport> first_report_;
  // Throughout the stop, this node was the archive's writer, and no upload failed or timed out.
  bool could_archive_ = true;
};

}  // namespace metasrv::sim
