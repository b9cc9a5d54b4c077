#pragma once

#include <map>
#include <utility>

#include "consensus/membership.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kOneProcessPerVoter = {
    "two processes never count as one voter",
    "No two machines send messages to one cluster under directory ids that count for the same voter. The first one may "
    "be down, because it can return at any time.",
    "docs/decisions/0035"};

// Checks that no two machines count as the same voter, by remembering which machine has sent messages under each
// directory id. This works because a simulated directory never leaves its machine.
class OneVoter {
 public:
  explicit OneVoter(Verdict& verdict) : verdict_(verdict) {}

  // `machine` sends a message as `node` with the directory id `id`, and has `membership` in effect.
  void OnSend(NodeId machine, NodeId node, Incarnation id, const Membership& membership);

 private:
  void Claim(NodeId machine, NodeId node, Incarnation recorded);

  Verdict& verdict_;
  std::map<std::pair<NodeId, Incarnation>, NodeId> machines_;  // The first sender, by node and directory id.
};

}  // namespace metasrv::sim
