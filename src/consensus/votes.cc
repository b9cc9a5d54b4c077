#include "consensus/votes.h"

#include "consensus/quorum.h"

namespace metasrv {

void Votes::Record(NodeId voter, bool granted) { answers_.emplace(voter, granted); }

bool Votes::Won(const Membership& membership) const {
  return HasQuorum(membership, [this](NodeId id) {
    auto answer = answers_.find(id);
    return answer != answers_.end() && answer->second;
  });
}

bool Votes::Lost(const Membership& membership) const {
  return !HasQuorum(membership, [this](NodeId id) {
    auto answer = answers_.find(id);
    return answer == answers_.end() || answer->second;
  });
}

}  // namespace metasrv
