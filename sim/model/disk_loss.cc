#include "sim/model/disk_loss.h"

#include <algorithm>
#include <cstddef>

namespace metasrv::sim {
namespace {

std::size_t CountGone(const NodeSet& voters, const DiskLoss& loss) {
  const auto is_gone = [&](NodeId id) { return id == loss.lost || Contains(loss.missing, id); };
  return static_cast<std::size_t>(std::ranges::count_if(voters, is_gone));
}

}  // namespace

bool StandsDiskLoss(const Membership& membership, const DiskLoss& loss) {
  return std::ranges::all_of(membership.configs, [&](const NodeSet& voters) {
    if (!Contains(voters, loss.lost)) {
      // The leader may still promote a learner for what its lost disk has acknowledged.
      const NodeSet promoted = With(voters, loss.lost);
      const std::size_t gone = CountGone(promoted, loss);
      return !membership.IsLearner(loss.lost) || gone == 1 || 2 * gone < promoted.size();
    }
    const std::size_t gone = CountGone(voters, loss);
    const bool other_stays = !membership.IsJoint() || !Contains(membership.configs.front(), loss.lost);
    return 2 * gone < voters.size() || (loss.is_pair && voters.size() == 2 && other_stays && gone == 1);
  });
}

}  // namespace metasrv::sim
