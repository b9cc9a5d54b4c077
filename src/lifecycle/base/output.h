#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lifecycle/base/directory.h"
#include "lifecycle/base/exit_reason.h"
#include "lifecycle/base/join_plan.h"
#include "lifecycle/base/profile.h"
#include "lifecycle/base/wait.h"

namespace metasrv::lifecycle {

// A transition that is reported to the operator.
struct Note {
  enum class Kind : std::uint8_t {
    kClaimed,       // the cluster of `peer` lists this node as a member
    kMoved,         // the directory has moved from the address `peer`
    kPledged,       // the directory has pledged to the moved voter at `peer`
    kForked,        // this node has created a fork
    kFollows,       // the directory joins the fork of `peer`
    kVerdictEnded,  // the node no longer counts as diverged
    kSkipsJoin,
    kJoined,
    kAwaitsLeader,
    kRegisters,
    kRetriesRegistration,  // the next attempt follows after `pause`
  };
  Kind kind{};
  Endpoint peer{};
  std::string detail{};
  Duration pause{};
};

// Why the Lifecycle stops the node.
struct Failure {
  ExitReason reason{};
  Endpoint peer{};                    // the other process that is involved, if any
  std::vector<std::string> errors{};  // the errors of the last attempts
  Wait wait{};                        // what the node was waiting for, if it knows
};

struct ForkPlan {
  ForkCluster input;             // Raft's input, whose `commands` the driver fills in
  std::vector<Profile> members;  // the fork's voters; its node table keeps only their addresses
};

// The request with which a starting node brings its record in the node table up to date.
enum class Registration : std::uint8_t {
  kNone,
  kRead,   // a linearizable read, after which the view is current
  kWrite,  // a write of this node's addresses to the node table
};

// What a step asks its driver to do, in this order. The driver reports the result of each request as the matching
// Event.
struct Output {
  std::vector<Note> notes;
  std::vector<std::pair<NodeId, Endpoint>> addresses;  // the addresses at which to reach these nodes from now on
  std::vector<Endpoint> reconnect;     // addresses to resolve again, because they led to the wrong process
  std::optional<Directory> store;      // the directory identity to write durably
  std::optional<Bootstrap> bootstrap;  // to be fed to Raft before the next step
  std::optional<ForkPlan> fork;        // to be fed to Raft before the next step
  std::vector<std::pair<Endpoint, ProbeRequest>> probes;
  std::optional<std::pair<Endpoint, JoinRequest>> join;
  Registration registration = Registration::kNone;
  bool reads_archive = false;   // read the backup archive, and report an ArchiveRead
  bool ends_verdict = false;    // remove the stored divergence verdict (io::Repair::verdict)
  bool has_started = false;     // the start has completed
  std::optional<Failure> exit;  // stop the node; no further output follows
};

}  // namespace metasrv::lifecycle
