#include "sim/checkers/invariants/step_down_check.h"

#include <string>
#include <utility>

#include "node/options.h"

namespace metasrv::sim {
namespace {

// Tolerance: this many samples may fall between the expiry of a timer and the step-down that it causes.
constexpr std::int64_t kSpareSamples = 3;
// After failed elections, backoff lengthens the election timeout by up to this factor until the leader's first commit.
constexpr std::int64_t kBackoffMax = 8;

}  // namespace

bool StepDownCheck::IsDue(NodeId leader, Instant now, const RaftOptions& options) const {
  const auto found = leaders_.find(leader);
  return found == leaders_.end() || now >= found->second.last + options.heartbeat_interval;
}

void StepDownCheck::OnSample(NodeId leader, Instant now, const RaftOptions& options, const Condition& condition) {
  static const node::NodeOptions kProduction;
  Samples& samples = leaders_[leader];
  samples.last = now;
  const bool is_same = samples.space_change_count == condition.space_change_count;
  samples.space_change_count = condition.space_change_count;
  const bool stays_full = is_same && condition.free_bytes < kProduction.disk_free_critical;
  samples.with_full_disk = stays_full ? samples.with_full_disk + options.heartbeat_interval : Duration();
  samples.without_quorum =
      condition.quorum_has_answered ? Duration() : samples.without_quorum + options.heartbeat_interval;
  const Duration spare = options.heartbeat_interval * kSpareSamples;
  // A new member has a whole election timeout to answer. The leader checks its quorum twice per election timeout, so it
  // may notice the loss half a timeout late.
  const Duration quorum_timeout = options.election_timeout_min * (condition.has_committed ? 1 : kBackoffMax);
  if (samples.without_quorum > quorum_timeout + options.election_timeout_min / 2 + spare) {
    verdict_.Broken(kUnfitLeaderStepsDown, Name(leader) + " leads on, and has not heard a majority for more than " +
                                               std::to_string(samples.without_quorum.millis()) + " ms");
  } else if (samples.with_full_disk > kProduction.disk_check_interval + options.election_timeout_min + spare) {
    verdict_.Broken(kUnfitLeaderStepsDown, Name(leader) + " leads on, and its disk has been full for " +
                                               std::to_string(samples.with_full_disk.millis()) + " ms");
  }
}

}  // namespace metasrv::sim
