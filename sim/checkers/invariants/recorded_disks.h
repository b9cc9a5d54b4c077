#pragma once

#include <map>
#include <set>
#include <utility>

#include "peer.pb.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

inline constexpr Property kRecordedDisks = {
    "only recorded disks elect",
    "Whoever is elected got its votes from a majority of the disks that its configuration records; votes of an emptied "
    "or an old disk count for nothing. The exception are pairs of voters, in which every quorum contains the winner.",
    "docs/decisions/0013"};

class RecordedDisks {
 public:
  explicit RecordedDisks(Verdict& verdict) : verdict_(verdict) {}

  // A candidate with `membership` asks for a vote, and says which disks may give it.
  void OnRequest(const pb::PeerMessage& message, const Membership& membership);
  // A vote leaves a node.
  void OnVote(const pb::PeerMessage& message);
  // `leader` has just begun to lead.
  void OnElected(const NodeView& leader);

 private:
  using Grant = std::pair<NodeId, Incarnation>;
  Verdict& verdict_;
  std::map<std::pair<Term, NodeId>, std::set<Grant>> grants_;  // by term and candidate
  std::set<NodeId> unnamed_;  // candidates that have asked from a directory without an id
};

}  // namespace metasrv::sim
