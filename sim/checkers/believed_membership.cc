#include "sim/checkers/believed_membership.h"

namespace metasrv::sim {

bool BelievedMembership::Follow(const MembershipHistory& known, const DiskLedger& disk) {
  if (IsLatest(known)) return false;
  if (IsDurable(disk)) memberships_ = {now()};
  memberships_.push_back(known.current());
  id_ = known.current_id();
  return true;
}

std::vector<Membership> BelievedMembership::AfterCrash(const DiskLedger& disk) const {
  if (IsDurable(disk)) return {now()};
  return memberships_;
}

}  // namespace metasrv::sim
