#include "sim/checkers/invariants/watch_silence.h"

#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {
namespace {

// The node notices the start and the end of the ten with its next timer.
constexpr std::int64_t kElectionsMax = 12;

}  // namespace

void WatchSilence::OnPoll(bool has_leader) {
  silent_polls_ = has_leader ? 0 : silent_polls_ + 1;
  if (silent_polls_ <= kElectionsMax * kPollsPerElection) return;
  verdict_.Broken(kWatchNeedsLeader, Name(node_) + " keeps a watch open without a leader");
}

void WatchSilence::OnEndedAsOutOfTouch(bool has_leader) {
  if (has_leader) verdict_.Broken(kWatchNeedsLeader, Name(node_) + " has a leader, and ends a watch for lack of one");
}

}  // namespace metasrv::sim
