#include "sim/checkers/process/stop_check.h"

#include <algorithm>
#include <string>
#include <utility>

namespace metasrv::sim {

// Only writes that are acknowledged while clients are connected must be archived. Tools may still write through the
// raft port after the client port has closed.
void StopCheck::OnAcknowledged(LogIndex index) {
  if (client_connections_ > 0) acknowledged_end_ = std::max(acknowledged_end_, index.Next());
}

void StopCheck::OnStep(server::Step step, const std::optional<server::ArchiveReport>& archive, Instant now) {
  if (!archive) return;
  if (!first_report_) first_report_ = archive;
  const archive::ArchiveStatus& status = archive->status;
  const bool has_timed_out = now - step_began_.value_or(now) >= archive->options.upload_interval;
  step_began_ = now;
  could_archive_ &= status.is_writer && status.full_time && status.error.empty() && !has_timed_out &&
                    status.failures == first_report_->status.failures &&
                    status.history == first_report_->status.history;
  if (step != server::Step::kStopNode || !could_archive_) return;
  if (const LogIndex end = archived_end_(*status.history); end < acknowledged_end_) {
    verdict_.Broken(kStopArchives, Name(machine_) + " has acknowledged " + std::to_string(acknowledged_end_.value()) +
                                       " entries, and the bucket has " + std::to_string(end.value()));
  }
}

void StopCheck::OnNodeStopped() {
  if (client_connections_ == 0) return;
  verdict_.Broken(kStopServesClients, Name(machine_) + " stops its node with " + std::to_string(client_connections_) +
                                          " open connections of clients");
}

}  // namespace metasrv::sim
