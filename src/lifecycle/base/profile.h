#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "consensus/identity.h"

namespace metasrv::lifecycle {

// Whether a process is a member of its cluster, according to its own log. The numbers are part of the peer protocol.
enum class MemberStatus : std::uint8_t {
  kOutside = 1,  // the log does not list the node, or records another directory id for it
  kMember = 2,
  kMoved = 3,  // the log lists the node at another address
};

// What a process reports about itself in probes and probe responses. All of it is durable, except the role and the tail
// of the log.
struct Profile {
  NodeId node;
  Incarnation directory{};
  std::uint64_t instance_id = 0;  // drawn at random by each process
  ClusterId cluster{};            // the cluster that the directory is bound to; 0 if none yet
  MemberStatus status = MemberStatus::kOutside;
  Endpoint address{};
  std::optional<std::string> client_address{};
  std::string cluster_name{};  // as in Setup
  bool leads = false;
  bool has_leader = false;  // the node leads, or has had a message from its leader within an election timeout
  Term term{};
  std::optional<LogId> last{};  // the last entry of the log
  std::optional<LogId> committed{};
  std::optional<Fork> fork{};     // set if `cluster` is a fork; without the former addresses
  bool may_bootstrap = false;     // the start mode is kIfAllAreEmpty or kSingle
  bool has_corrupt_copy = false;  // the node has set corrupt data aside, so it must not be taken for empty
  // The remaining fields are set only with MemberStatus::kMoved.
  Incarnation former{};           // the directory id before the move
  Incarnation pledge{};           // as in io::DirectoryRecord
  bool collects_pledges = false;  // the node has the best log of a quorum of moved voters, and asks for their pledges

  [[nodiscard]] bool IsEmpty() const { return status == MemberStatus::kOutside && !last && !has_corrupt_copy; }
};

// A probe: a read-only request that asks a peer for its profile, and for what it knows about the asker.
struct ProbeRequest {
  Profile asker;
  std::optional<NodeId> expected{};  // the node that the asker's cluster lists at the probed address
};

// The response to a probe: the responder's profile, and what it knows about the asker.
struct ProbeResponse {
  Profile profile;
  // A cluster *claims* a node if it lists that node's id at that node's address. The responder's cluster claims the
  // asker.
  bool claims = false;
  // The responder's cluster is a fork. The asker's node was a member of the parent, and is not yet a voter of the fork.
  bool left_behind = false;
  Incarnation recorded{};  // the directory id that is recorded for the asker's node; 0 if none
  // The asker's commit index, if the responder's log contains the asker's committed entries.
  std::optional<LogIndex> holds_end{};
  std::vector<Endpoint> peers{};  // further addresses for the asker to probe
  bool has_no_vote = false;       // the asker's node is not a voter of the responder's cluster
  // `holds_end` is only assumed, because the responder has purged the asker's last committed entry.
  bool has_purged_end = false;
  // Whether the responder's cluster has every committed entry without the asker's directory, and can record a new
  // directory for the asker.
  bool can_refill = false;
  // The address at which the responder's cluster lists the asker's node as a voter.
  std::optional<Endpoint> voter_address{};
  WallMillis wall{};           // the responder's wall clock
  WallMillis oldest_import{};  // as in the responder's View
};

}  // namespace metasrv::lifecycle
