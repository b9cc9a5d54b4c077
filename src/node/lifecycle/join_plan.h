#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "consensus/raft.h"

namespace metasrv::lifecycle {

// A node asks the leader to become a member.
struct JoinRequest {
  NodeId node;
  Endpoint address;
  Incarnation directory{};  // 0: not told
  ClusterId cluster{};      // that the directory is bound to; 0: none
  bool learner = false;
  bool has_moved = false;            // the directory was this node's at another address
  bool owns_former_address = false;  // ... which still leads to it
  bool must_be_listed = false;       // the request must not undo any removal
  // A fencing token: the request may undo the node's removals up to this index, and no later one (decision 0053).
  // Upstream's requests and those of releases 1 to 5 have none, and may undo any removal.
  std::optional<LogIndex> last_removal{};
  bool asks_last_removal = false;  // the leader only answers with that token
};

// What the leader knows about the requested node and address, besides its Raft state.
struct JoinFacts {
  std::optional<Endpoint> recorded;  // in the node table, or in an entry that is not applied yet
  std::optional<Endpoint> known;     // at which the node is reached now
  std::optional<NodeId> other_user;  // another node that is recorded or joining at the requested address
  LogIndex last_removal{};           // of the node, as the state records it; 0: none
  bool table_is_current = false;     // the state is as new as the membership
};

enum class JoinRefusal : std::uint8_t {
  kOtherCluster,
  kAddressInUse,         // by JoinFacts::other_user
  kIdRecordedElsewhere,  // the node votes with another directory, at JoinFacts::recorded
  kIdAnswersElsewhere,   // the node votes, and answers at JoinFacts::known
  kCopy,                 // the process at the former address still answers
  kNeededForQuorum,      // no quorum without the moved node could commit the exchange
  kRemoved,
};

enum class JoinStep : std::uint8_t {
  kSettle,   // wait until the node table is current, then plan again
  kReplace,  // ChangeMembership to voter: verifies that the new directory answers; a pair records it in this step
  kEvict,    // remove the voter with its old directory
  kRecord,   // write the addresses to the node table
  kAdmit,    // add the node as a learner, and promote it unless it is to stay one
};

struct JoinPlan {
  bool uses_address = false;  // from now on the leader sends to the requested address
  std::vector<JoinStep> steps;
};

// Decides a join. Requires: raft.leads(), and !request.asks_last_removal.
[[nodiscard]] std::expected<JoinPlan, JoinRefusal> PlanJoin(const JoinRequest& request, const Raft& raft,
                                                            const JoinFacts& facts);

// An IP address, or localhost. Any other name may resolve late, or lead somewhere else at the next attempt.
[[nodiscard]] bool IsFixed(const Endpoint& address);

// The node votes, with another directory than the one that asks.
[[nodiscard]] bool ReplacesVoter(const JoinRequest& request, const Raft& raft);

// The change that carries out `step`. Requires: step != kRecord.
[[nodiscard]] ChangeMembership ChangeFor(JoinStep step, const JoinRequest& request);
// Whether the join goes on after that change has ended with `result`.
[[nodiscard]] bool Succeeded(JoinStep step, MembershipResult result);

}  // namespace metasrv::lifecycle
