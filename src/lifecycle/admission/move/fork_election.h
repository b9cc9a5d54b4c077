#pragma once

#include <variant>
#include <vector>

#include "lifecycle/base/output.h"
#include "lifecycle/probes/facts.h"

namespace metasrv::lifecycle {

// Chooses the one moved voter that creates a fork (docs/decisions/0035). Raft cannot elect it, because moved
// directories have new ids, whose votes do not count.
//
// The election has a single round, and its vote is the pledge (io::DirectoryRecord). Each moved voter is in one of
// these roles, which its peers read from its Profile:
//
//   undecided ── its log is the best of a quorum ──> candidate ── a quorum has pledged to it ──> it creates the fork
//       └── a candidate with a better log ──> pledged <──┘
//
// A voter that has pledged never forks, and pledges again only after its candidate has pledged too. So at most one
// candidate ever counts a pledge, and a cluster forks at most once.
class ForkElection {
 public:
  // The election goes on. With kNoQuorum or kPledgeHolderSilent it cannot end without the operator.
  struct Open {
    Wait::Reason reason = Wait::Reason::kSeekingQuorum;
  };
  // The directory must store its pledge to this candidate.
  struct Pledge {
    Incarnation candidate;  // the candidate's former directory id
    Endpoint address;
  };
  // This directory creates the fork, with these voters.
  struct Won {
    std::vector<Profile> voters;
  };
  using Result = std::variant<Open, Pledge, Won>;

  explicit ForkElection(Instant now) : possible_at_(now), no_quorum_at_(now) {}

  [[nodiscard]] Result Step(const Facts& facts);
  // Withdraws the candidacy until the next Step.
  void Suspend() { is_candidate_ = false; }

  [[nodiscard]] bool is_candidate() const { return is_candidate_; }

 private:
  [[nodiscard]] Open Campaign(const Facts& facts, const Profile& self, const std::vector<ProbeResult>& peers);

  Instant possible_at_;   // when a fork last seemed possible
  Instant no_quorum_at_;  // when the node last lacked a quorum of moved voters
  bool is_candidate_ = false;
};

// Returns the first entry and the node table of the fork `cluster`, whose voters have elected this node.
[[nodiscard]] ForkPlan PlanFork(const Facts& facts, ClusterId cluster, std::vector<Profile> voters);

}  // namespace metasrv::lifecycle
