#pragma once

#include <map>
#include <utility>

#include "consensus/membership.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kOneProcessPerVoter = {
    "two processes never count as one voter",
    "No two machines send messages to one cluster under directory ids that count for the same voter. The first one may "
    "be down, because it can return at any time.",
    "docs/decisions/0035"};

// Remembers which machine has spoken for each voter. In the simulator a directory never leaves its machine.
class OneVoter {
 public:
  explicit OneVoter(Verdict& verdict) : verdict_(verdict) {}

  // `machine` sends a message as `node` with the directory id `id`, and has `membership` in effect.
  void OnSend(NodeId machine, NodeId node, Incarnation id, const Membership& membership);

 private:
  void Claim(NodeId machine, NodeId node, Incarnation recorded);

  Verdict& verdict_;
  std::map<std::pair<NodeId, Incarnation>, NodeId> machines_;  // by node and record
};

}  // namespace metasrv::sim
