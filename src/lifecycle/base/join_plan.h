#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "consensus/raft.h"

namespace metasrv::lifecycle {

// A node's request to the leader to become a member.
struct JoinRequest {
  NodeId node;
  Endpoint address;
  Incarnation directory{};  // the node's directory id; 0 if the request has none
  ClusterId cluster{};      // the cluster that the directory is bound to
  bool is_empty = false;    // the directory has no entries
  bool learner = false;
  bool has_moved = false;  // the directory belonged to this node at another address
  // That address now leads to this process, or the operator has confirmed the move.
  bool owns_former_address = false;
  bool must_be_listed = false;  // the node must still be a member: the request undoes no removal
  // A fencing token: the request may undo the node's removals up to this index, and no later one (decision 0053).
  // Upstream's requests have none, and may undo any removal.
  std::optional<LogIndex> last_removal{};
  bool asks_last_removal = false;  // the leader only returns the fencing token, and changes nothing
};

// What the leader knows about the requested node and address, besides its Raft state.
struct JoinFacts {
  std::optional<Endpoint> recorded;  // the node's address in the node table, or in an unapplied entry
  std::optional<Endpoint> known;     // the address at which the leader currently reaches the node
  std::optional<NodeId> other_user;  // another node that is recorded or joining at the requested address
  LogIndex last_removal{};           // the index of the node's latest removal in the state; 0 if none
  bool table_is_current = false;     // the node table is as new as the membership
};

enum class JoinRefusal : std::uint8_t {
  kOtherCluster,
  kAddressInUse,         // JoinFacts::other_user has the requested address
  kIdRecordedElsewhere,  // the node is a voter with another directory, at JoinFacts::recorded
  kIdAnswersElsewhere,   // the node is a voter, and answers at JoinFacts::known
  kCopy,                 // the process at the former address still answers
  kNeededForQuorum,      // no quorum could commit the replacement of the moved voter without that voter
  kRemoved,
};

// One action of the leader in serving a join request.
enum class JoinStep : std::uint8_t {
  kAwaitNodeTable,  // wait until the node table is current, then plan again
  // Verify that the new directory answers, by a ChangeMembership to voter. In a cluster of two voters this step also
  // records the new directory id.
  kReplace,
  kEvict,   // remove the voter with its old directory
  kRecord,  // write the addresses to the node table
  kAdmit,   // add the node as a learner, and promote it unless it is to stay one
};

struct JoinPlan {
  bool uses_address = false;  // from now on the leader sends to the requested address
  std::vector<JoinStep> steps;
};

// Returns the steps with which the leader serves `request`, or why it refuses. Requires: raft.leads(), and
// !request.asks_last_removal.
[[nodiscard]] std::expected<JoinPlan, JoinRefusal> PlanJoin(const JoinRequest& request, const Raft& raft,
                                                            const JoinFacts& facts);

// Returns whether the host is an IP address or localhost. Any other name may resolve late, or to another machine at the
// next attempt.
[[nodiscard]] bool HasLiteralHost(const Endpoint& address);

// Returns whether the requesting node is already a voter, but with a different directory id.
[[nodiscard]] bool ReplacesVoter(const JoinRequest& request, const Raft& raft);

// Returns the membership change that carries out `step`. Requires: step != kRecord.
[[nodiscard]] ChangeMembership ChangeFor(JoinStep step, const JoinRequest& request);
// Returns whether the join continues after the change for `step` has ended with `result`.
[[nodiscard]] bool Succeeded(JoinStep step, MembershipResult result);

}  // namespace metasrv::lifecycle
