// Checks that a purge of the log keeps what peers need.
#include <algorithm>
#include <map>
#include <variant>

#include "consensus/core.h"
#include "sim/checkers/process/log_retention.h"
#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {
namespace {

// Returns the first entry that some follower lacks, or nullopt if this node does not lead. A follower counts only if it
// is in replicate mode and has responded within an election timeout.
std::optional<LogIndex> FirstMissing(const RaftCore& core, Instant now) {
  const auto* leader = std::get_if<Leader>(&core.role());
  if (leader == nullptr) return std::nullopt;
  LogIndex first = core.log().end();
  for (const auto& [id, progress] : leader->tracker.peers()) {
    const bool is_heard = progress.last_heard() + core.options().election_timeout_min >= now;
    if (is_heard && progress.mode() == Progress::Mode::kReplicate) first = std::min(first, progress.match_end());
  }
  return first;
}

class RetentionChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnLaunched(NodeId machine, const node::NodeOptions& options) override {
    processes_.erase(machine);
    processes_.try_emplace(machine, machine, options.snapshot_stall, verdict_);
  }

  void OnTrace(NodeId machine, const TraceEvent& event) override {
    if (!cluster_.machine(machine).running()) return;
    LogRetention& retention = processes_.at(machine);
    const Instant now = NowOn(machine);
    retention.OnTrace(event, now);
    if (event.kind != TraceKind::kLogPurged || !cluster_.Running(machine)) return;
    const bool had_free_space = cluster_.machine(machine).disk().space_change_count() == 0;
    if (!had_free_space) return;
    LogRetention::Needs needs{.applied_end = cluster_.ReadableEnd(machine)};
    if (options_.keep_log_bytes >= kAmpleLogBytes) needs.applied_to_keep = options_.keep_logs;
    if (options_.keep_for_peers_bytes >= kAmpleLogBytes)
      needs.first_missing = FirstMissing(cluster_.Find(machine)->raft().core(), now);
    retention.OnPurge(LogIndex(event.a), needs, now);
  }

 private:
  std::map<NodeId, LogRetention> processes_;  // by machine
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeRetentionChecker(const ProcessChecker::Context& context) {
  return std::make_unique<RetentionChecker>(context);
}

}  // namespace metasrv::sim
