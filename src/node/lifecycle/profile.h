#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "consensus/identity.h"

namespace metasrv::lifecycle {

// A process's place in its cluster. The numbers are part of the peer protocol.
enum class Standing : std::uint8_t {
  kUnknown = 0,  // it runs an older version, which tells only node, directory, life and cluster; bacb2e8 tells nothing
  kOutside = 1,  // its log does not list it, or records another directory for it
  kMember = 2,
  kMoved = 3,  // its log lists it at another address
};

// What a process tells other processes about itself. Everything in it is durable, except the role and the log's tail.
struct Profile {
  NodeId node;
  Incarnation directory{};
  std::uint64_t life = 0;  // drawn at random by each process; 0: the process did not identify itself
  ClusterId cluster{};     // that the directory is bound to; 0: none yet
  Standing standing{};
  Endpoint address{};
  std::optional<std::string> client_address{};
  bool leads = false;
  bool has_leader = false;  // it leads, or has heard its leader within an election timeout
  Term term{};
  std::optional<LogId> last{};
  std::optional<LogId> committed{};
  std::optional<Fork> fork{};  // of `cluster`, without the former addresses
  bool may_bootstrap = false;  // with StartMode::kIfAllAreEmpty or kSingle
  bool keeps_data = false;     // beside its stores, because it is corrupt
  // kMoved only.
  Incarnation former{};
  Incarnation pledge{};
  bool gathers = false;  // it has the best log of a quorum of moved voters, and asks for their pledges
};

// The request of a survey.
struct Question {
  Profile asker;
  std::optional<NodeId> expected{};  // the node of the asker's cluster that should be at this address
};

// The reply of a survey: the profile of the process, and what it knows about the asker.
struct Answer {
  Profile profile;
  bool claims = false;                  // its cluster has the asker's node at the asker's address
  bool left_behind = false;             // the asker's node was a member of the parent, and has no vote in the fork yet
  Incarnation recorded{};               // the directory that counts for the asker's node; 0: none is recorded
  std::optional<LogIndex> holds_end{};  // the asker's commit index, if this log continues those committed entries
  std::vector<Endpoint> peers{};        // further addresses that are worth a survey
  bool has_no_vote = false;             // the asker's node is no voter of its cluster
  bool has_purged_end = false;  // `holds_end` is assumed: this log cannot compare the asker's last committed entry
  // Its cluster has every committed entry without the asker's directory, and can count a new one. None: an older
  // version.
  std::optional<bool> can_refill{};
  std::optional<Endpoint> voter_address{};  // at which its cluster has the asker's node as a voter
};

}  // namespace metasrv::lifecycle
