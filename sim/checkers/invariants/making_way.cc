#include "sim/checkers/invariants/making_way.h"

#include <string>
#include <utility>

#include "node/options.h"
#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {
namespace {

// Looks that may come between a timer and what it does.
constexpr std::int64_t kSpareLooks = 3;
// After failed elections, the timeout is longer by this factor until the first commit.
constexpr std::int64_t kBackoffMax = 8;

}  // namespace

bool MakingWay::IsDue(NodeId leader, Instant now, const RaftOptions& options) const {
  const auto found = leaders_.find(leader);
  return found == leaders_.end() || now >= found->second.last + options.heartbeat_interval;
}

void MakingWay::OnLeads(NodeId leader, Instant now, const RaftOptions& options, const Condition& condition) {
  static const node::NodeOptions kProduction;
  Looks& looks = leaders_[leader];
  looks.last = now;
  const bool is_same =
      std::exchange(looks.space_change_count, condition.space_change_count) == condition.space_change_count;
  const bool stays_full = is_same && condition.free_bytes < kProduction.disk_free_critical;
  looks.full = stays_full ? looks.full + options.heartbeat_interval : Duration();
  looks.unheard = condition.hears_quorum ? Duration() : looks.unheard + options.heartbeat_interval;
  const Duration spare = options.heartbeat_interval * kSpareLooks;
  // A new member has a whole election timeout to answer, and the leader checks twice in each.
  const Duration patience = options.election_timeout_min * (condition.has_committed ? 1 : kBackoffMax);
  if (looks.unheard > patience + options.election_timeout_min / 2 + spare) {
    verdict_.Broken(kLeadersMakeWay, Name(leader) + " leads on, and has not heard a majority for more than " +
                                         std::to_string(looks.unheard.millis()) + " ms");
  } else if (looks.full > kProduction.disk_check_interval + options.election_timeout_min + spare) {
    verdict_.Broken(kLeadersMakeWay, Name(leader) + " leads on, and its disk has been full for " +
                                         std::to_string(looks.full.millis()) + " ms");
  }
}

}  // namespace metasrv::sim
